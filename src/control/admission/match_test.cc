#include "control/admission/match.h"

#include <doctest/doctest.h>

#include "kube/api/custom_kind.h"

using namespace skerry;
using namespace skerry::admission;

namespace {

const api::Catalog& match_catalog() {
  static const api::Catalog catalog;
  return catalog;
}

Reader namespaces_reader() {
  return {[](const api::Gvr& gvr, const std::string&, const std::string& name) -> api::ObjectPtr {
            if (gvr != api::kNamespaces || name == "gone") return nullptr;
            return api::Object::from_json({{"metadata", {{"name", name}, {"labels", {{"team", name}}}}}});
          },
          [](const api::Gvr&, const std::string&) { return std::vector<api::ObjectPtr>(); }};
}

// "POST /api/v1/namespaces/a/pods" and so on, with an object that has the label app=web.
struct Asked {
  api::Gvr gvr = api::kPods;
  std::string ns = "a", name = "p", subresource = "";
  api::Verb operation = api::Verb::kCreate;
};

// What `constraints` say: "", "v1 pods" (the row) or the error.
std::string matched(const Asked& asked, const char* constraints) {
  api::Request request;
  request.gvr = asked.gvr;
  request.ns = asked.ns;
  request.name = asked.name;
  request.subresource = asked.subresource;
  const Json object = {{"metadata", {{"name", asked.name}, {"labels", {{"app", "web"}}}}}};
  const bool deletes = asked.operation == api::Verb::kDelete;
  const api::ResourcePtr row = match_catalog().find(asked.gvr);
  REQUIRE(row);
  const Attempt attempt{request, *row, asked.operation, deletes ? nullptr : &object, deletes ? &object : nullptr, {}};
  const auto found = match(attempt, Json::parse(constraints), match_catalog(), namespaces_reader());
  if (!found) return found.error().message;
  return *found ? (*found)->api_version() + " " + std::string((*found)->plural) : "";
}

}  // namespace

TEST_CASE("match: a rule names operations, groups, versions, resources and scope") {
  const Asked pod, exec{.subresource = "exec", .operation = api::Verb::kOther}, deployment{.gvr = api::kDeployments},
      node{.gvr = api::kNodes, .ns = ""}, ns{.gvr = api::kNamespaces, .ns = ""},
      status{.subresource = "status", .operation = api::Verb::kUpdate}, gone{.operation = api::Verb::kDelete};
  struct Case {
    const Asked& asked;
    const char *operations, *groups, *versions, *resources, *scope;
    bool fits;
  };
  for (const Case& c : std::initializer_list<Case>{
           {pod, "CREATE", "", "v1", "pods", "*", true},
           {pod, "*", "*", "*", "*", "*", true},
           {pod, "*", "*", "*", "*/*", "*", true},
           {pod, "*", "*", "*", "pods/*", "*", true},
           {pod, "*", "*", "*", "pods/exec", "*", false},
           {pod, "UPDATE", "", "v1", "pods", "*", false},
           {pod, "CREATE", "apps", "v1", "pods", "*", false},
           {pod, "CREATE", "", "v2", "pods", "*", false},
           {pod, "CREATE", "", "v1", "pods", "Namespaced", true},
           {pod, "CREATE", "", "v1", "pods", "Cluster", false},
           {exec, "CONNECT", "", "v1", "pods/exec", "*", true},
           {exec, "CONNECT", "", "v1", "*/exec", "*", true},
           {exec, "CONNECT", "", "v1", "pods/*", "*", true},
           {exec, "*", "*", "*", "*", "*", false},
           {exec, "CREATE", "", "v1", "pods/exec", "*", false},
           {status, "UPDATE", "", "v1", "pods", "*", false},
           {status, "UPDATE", "", "v1", "pods/status", "*", true},
           {gone, "DELETE", "", "v1", "pods", "*", true},
           {deployment, "CREATE", "apps", "v1", "deployments", "*", true},
           {node, "CREATE", "", "v1", "nodes", "Namespaced", false},
           {node, "CREATE", "", "v1", "nodes", "Cluster", true},
           {ns, "CREATE", "", "v1", "namespaces", "Cluster", true},
           {ns, "CREATE", "", "v1", "namespaces", "Namespaced", false},
       }) {
    const Json rule = {{"operations", {c.operations}},
                       {"apiGroups", {c.groups}},
                       {"apiVersions", {c.versions}},
                       {"resources", {c.resources}},
                       {"scope", c.scope}};
    CAPTURE(rule.dump());
    CHECK(matched(c.asked, Json({{"rules", {rule}}}).dump().c_str()).empty() != c.fits);
  }
}

TEST_CASE("match: selectors, excluded rules and names; what has no rules") {
  constexpr const char* kAll =
      R"("resourceRules":[{"operations":["*"],"apiGroups":["*"],"apiVersions":["*"],"resources":["*"]}])";
  auto with = [&](const std::string& more) { return "{" + std::string(kAll) + more + "}"; };
  const Asked pod, gone{.ns = "gone"}, node{.gvr = api::kNodes, .ns = ""}, ns{.gvr = api::kNamespaces, .ns = ""};
  CHECK(matched(pod, with("").c_str()) == "v1 pods");
  CHECK(matched(pod, with(R"(,"namespaceSelector":{"matchLabels":{"team":"a"}})").c_str()) == "v1 pods");
  CHECK(matched(pod, with(R"(,"namespaceSelector":{"matchLabels":{"team":"b"}})").c_str()) == "");
  CHECK(matched(gone, with(R"(,"namespaceSelector":{"matchLabels":{"team":"b"}})").c_str()) ==
        "namespaces \"gone\" not found");
  CHECK(matched(node, with(R"(,"namespaceSelector":{"matchLabels":{"team":"b"}})").c_str()) == "v1 nodes");
  // A Namespace has its own labels.
  CHECK(matched(ns, with(R"(,"namespaceSelector":{"matchLabels":{"app":"web"}})").c_str()) == "v1 namespaces");
  CHECK(matched(ns, with(R"(,"namespaceSelector":{"matchLabels":{"app":"db"}})").c_str()) == "");
  CHECK(matched(pod, with(R"(,"objectSelector":{"matchLabels":{"app":"web"}})").c_str()) == "v1 pods");
  CHECK(matched(pod,
                with(R"(,"objectSelector":{"matchExpressions":[{"key":"app","operator":"DoesNotExist"}]})").c_str()) ==
        "");
  constexpr const char* kExcept =
      R"(,"excludeResourceRules":[{"operations":["*"],"apiGroups":["*"],"apiVersions":["*"],"resources":["pods"],"resourceNames":["%"]}])";
  auto except = [&](const std::string& name) {
    std::string text = with(kExcept);
    return text.replace(text.find('%'), 1, name);
  };
  CHECK(matched(pod, except("p").c_str()) == "");
  CHECK(matched(pod, except("q").c_str()) == "v1 pods");
  CHECK(matched(pod, "{}") == "v1 pods");                                               // a binding
  CHECK(matched(pod, R"({"clientConfig":{"url":"https://a.b.c"},"name":"x"})") == "");  // a webhook
}

TEST_CASE("match: with matchPolicy Equivalent a rule means the objects, whatever version they are asked for in") {
  const Asked autoscaler{.gvr = {"autoscaling", "v1", "horizontalpodautoscalers"}};
  constexpr const char* kRule =
      R"("rules":[{"operations":["*"],"apiGroups":["autoscaling"],"apiVersions":["v2"],"resources":["horizontalpodautoscalers"]}])";
  CHECK(matched(autoscaler, ("{" + std::string(kRule) + R"(,"matchPolicy":"Exact"})").c_str()) == "");
  CHECK(matched(autoscaler, ("{" + std::string(kRule) + R"(,"matchPolicy":"Equivalent"})").c_str()) ==
        "autoscaling/v2 horizontalpodautoscalers");
}
