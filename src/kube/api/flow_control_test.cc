#include "kube/api/flow_control.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "kube/api/catalog.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/validation.h"

using namespace skerry;
using namespace skerry::api;

namespace {

// The default schema that decides.
std::string schema_of(const FlowRequest& request) {
  std::vector<FlowSchema> schemas;
  for (const Json& object : default_flow_schemas()) schemas.push_back(read_flow_schema(object));
  std::ranges::stable_sort(schemas, {}, &FlowSchema::precedence);
  for (const auto& schema : schemas)
    if (schema.matches(request)) return schema.flow_of(request);
  return "";
}

}  // namespace

TEST_CASE("flow control: the default schemas tell requests apart") {
  struct Case {
    const char *user, *group, *verb, *api_group, *resource, *ns, *flow;
  };
  const Case cases[] = {
      {"system:admin", "system:masters", "list", "", "pods", "", "exempt"},
      {"system:node:n1", "system:nodes", "update", "", "nodes/status", "", "system-node-high/system:node:n1"},
      {"system:node:n1", "system:nodes", "update", "coordination.k8s.io", "leases", "kube-node-lease",
       "system-node-high/system:node:n1"},
      {"system:node:n1", "system:nodes", "list", "", "pods", "", "system-nodes/system:node:n1"},
      {"system:kube-scheduler", "", "update", "coordination.k8s.io", "leases", "kube-system",
       "system-leader-election/system:kube-scheduler"},
      {"system:kube-scheduler", "", "create", "", "pods/binding", "a", "kube-scheduler/a"},
      {"system:serviceaccount:kube-system:dns", "system:serviceaccounts", "list", "", "services", "",
       "kube-system-service-accounts/"},
      {"system:serviceaccount:a:b", "system:serviceaccounts", "list", "", "services", "",
       "service-accounts/system:serviceaccount:a:b"},
      {"eve", "", "list", "", "pods", "", "global-default/eve"},
  };
  for (const Case& c : cases) {
    UserInfo user;
    user.name = c.user;
    user.groups = {"system:authenticated", c.group};
    FlowRequest request{.user = user, .verb = c.verb, .is_resource = true};
    request.group = c.api_group;
    request.resource = c.resource;
    request.ns = c.ns;
    CHECK(schema_of(request) == c.flow);
  }
  UserInfo nobody;
  nobody.name = "system:anonymous";
  nobody.groups = {"system:unauthenticated"};
  FlowRequest request{.user = nobody, .verb = "get"};
  request.path = "/livez";
  CHECK(schema_of(request) == "probes");
  request.path = "/livez/ping";
  CHECK(schema_of(request) == "global-default/system:anonymous");
}

TEST_CASE("flow control: the default objects are valid, and stay as they are") {
  const Catalog catalog;
  for (const auto& [gvr, objects] :
       {std::pair{kFlowSchemas, &default_flow_schemas()}, std::pair{kPriorityLevels, &default_priority_levels()}}) {
    const ResourcePtr row = catalog.find(gvr);
    for (Json object : *objects) {
      const Json before = object;
      std::vector<std::string> warnings;
      CHECK(decode(*row, object, FieldValidation::kStrict, warnings));
      CHECK(set_defaults(*row, object));
      CHECK(object["spec"] == before["spec"]);
      const Status valid = validate_create(*row, object);
      CHECK_MESSAGE(valid, (valid ? "" : valid.error().message));
    }
  }
}

TEST_CASE("flow control: what is wrong with schemas and levels is told in Kubernetes' words") {
  const Catalog catalog;
  struct Case {
    const Gvr& gvr;
    const char *name, *spec, *words;
  };
  const char* rules = R"("priorityLevelConfiguration":{"name":"l"},"rules":[{"subjects":[)";
  const std::string with_user = std::string(R"({"matchingPrecedence":9,)") + rules +
                                R"({"kind":"User","user":{"name":"x"}}],"nonResourceRules":[{"verbs":["get","*"],)"
                                R"("nonResourceURLs":["/a*"]}]}]})";
  const std::string wrong_kind =
      std::string(R"({"matchingPrecedence":1,)") + rules + R"({"kind":"Robot","group":{"name":"x"}}]}]})";
  const Case cases[] = {
      {kFlowSchemas, "a", with_user.c_str(), "if '*' is present, must not specify other verbs"},
      {kFlowSchemas, "a", with_user.c_str(), "wildcard can only do suffix matching"},
      {kFlowSchemas, "a", wrong_kind.c_str(), "only the schema named 'exempt' may have matchingPrecedence 1"},
      {kFlowSchemas, "a", wrong_kind.c_str(), "at least one of resourceRules and nonResourceRules has to be non-empty"},
      {kFlowSchemas, "a", wrong_kind.c_str(), "subjects[0].kind: Unsupported value"},
      {kPriorityLevels, "a", R"({"type":"Exempt"})", "must be 'Exempt' if and only if `name` is 'exempt'"},
      {kPriorityLevels, "a", R"({"type":"Limited"})", "must not be empty when type is Limited"},
      {kPriorityLevels, "a",
       R"({"type":"Limited","limited":{"limitResponse":{"type":"Queue","queuing":{"queues":4,"handSize":5}}}})",
       "should not be greater than queues (4)"},
      {kPriorityLevels, "catch-all",
       R"({"type":"Limited","limited":{"nominalConcurrencyShares":6,"limitResponse":{"type":"Reject"}}})",
       "spec of 'catch-all' must equal the fixed value"},
  };
  for (const Case& c : cases) {
    const ResourcePtr row = catalog.find(c.gvr);
    Json object = {{"metadata", {{"name", c.name}}}, {"spec", Json::parse(c.spec)}};
    CHECK(set_defaults(*row, object));
    const Status valid = validate_create(*row, object);
    REQUIRE(!valid);
    CHECK_MESSAGE(valid.error().message.find(c.words) != std::string::npos, valid.error().message);
  }
}
