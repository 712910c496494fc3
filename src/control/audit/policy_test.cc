#include "control/audit/policy.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::audit;

namespace {

// "verb resource[/sub] [ns/]name" or "verb /path"
auth::Attributes asks(const std::string& user, const std::vector<std::string>& groups, const std::string& verb,
                      const std::string& group, const std::string& resource, const std::string& sub = "",
                      const std::string& ns = "", const std::string& name = "") {
  auth::Attributes a;
  a.user.name = user;
  a.user.groups = groups;
  a.verb = verb;
  a.group = group;
  a.version = "v1";
  a.resource = resource;
  a.subresource = sub;
  a.ns = ns;
  a.name = name;
  return a;
}

auth::Attributes asks_url(const std::string& path) {
  auth::Attributes a;
  a.user.name = "eve";
  a.verb = "get";
  a.path = path;
  return a;
}

constexpr const char* kHead = "apiVersion: audit.k8s.io/v1\nkind: Policy\n";

}  // namespace

TEST_CASE("audit policy: the first rule that fits decides, each of its fields has to") {
  auto policy = Policy::parse(std::string(kHead) + R"(
omitStages: [RequestReceived]
omitManagedFields: true
rules:
- {level: None, users: ["system:kube-proxy"], verbs: [watch]}
- {level: None, userGroups: ["system:nodes"], resources: [{resources: [nodes/status]}, {group: coordination.k8s.io}]}
- {level: None, nonResourceURLs: ["/healthz*", /version]}
- {level: Metadata, resources: [{resources: [secrets, "pods/*"]}], omitStages: [Panic]}
- {level: RequestResponse, namespaces: [prod], resources: [{group: apps, resources: ["*/scale"]}], omitManagedFields: false}
- {level: Request, resources: [{resources: [configmaps], resourceNames: [important]}]}
- {level: Request, namespaces: [""]}
)");
  REQUIRE_MESSAGE(policy, policy.error().message);
  struct Row {
    auth::Attributes asked;
    Level level;
  };
  const Row rows[] = {
      {asks("system:kube-proxy", {}, "watch", "", "services"), Level::kNone},
      {asks("system:kube-proxy", {}, "get", "", "nodes"), Level::kRequest},
      {asks("system:node:a", {"x", "system:nodes"}, "patch", "", "nodes", "status", "", "a"), Level::kNone},
      {asks("system:node:a", {"system:nodes"}, "patch", "", "nodes", "", "", "a"), Level::kRequest},
      {asks("system:node:a", {"system:nodes"}, "update", "coordination.k8s.io", "leases", "", "n", "a"), Level::kNone},
      {asks("eve", {}, "get", "", "secrets", "", "a", "b"), Level::kMetadata},
      {asks("eve", {}, "get", "", "pods", "log", "a", "b"), Level::kMetadata},
      {asks("eve", {}, "get", "", "pods", "", "a", "b"), Level::kMetadata},
      {asks("eve", {}, "get", "apps", "pods", "", "a", "b"), Level::kNone},
      {asks("eve", {}, "update", "apps", "deployments", "scale", "prod", "b"), Level::kRequestResponse},
      {asks("eve", {}, "update", "apps", "deployments", "", "prod", "b"), Level::kNone},
      {asks("eve", {}, "update", "apps", "deployments", "scale", "test", "b"), Level::kNone},
      {asks("eve", {}, "get", "", "configmaps", "", "a", "important"), Level::kRequest},
      {asks("eve", {}, "get", "", "configmaps", "", "a", "other"), Level::kNone},
      {asks("eve", {}, "list", "", "nodes"), Level::kRequest},
      {asks_url("/healthz/ping"), Level::kNone},
      {asks_url("/metrics"), Level::kNone},
  };
  for (const Row& row : rows) {
    CAPTURE(row.asked.resource + "/" + row.asked.subresource + " " + row.asked.name + row.asked.path);
    CHECK(policy->of(row.asked).level == row.level);
  }
  const Wanted secrets = policy->of(rows[5].asked);
  CHECK(!secrets.tells(Stage::kRequestReceived));
  CHECK(!secrets.tells(Stage::kPanic));
  CHECK(secrets.tells(Stage::kResponseComplete));
  CHECK(!secrets.managed_fields);
  CHECK(policy->of(rows[9].asked).managed_fields);
}

TEST_CASE("audit policy: what is wrong is named with its place") {
  const std::pair<const char*, const char*> rows[] = {
      {"rules: []", "rules: there has to be at least one"},
      {"rules: [{level: All}]", "rules[0].level: \"All\" is none of None, Metadata, Request, RequestResponse"},
      {"rules: [{users: [a]}]", "rules[0].level: it is missing"},
      {"rules: [{level: None}, {level: None, user: [a]}]", "rules[1]: unknown field user"},
      {"rules: [{level: None, users: a}]", "rules[0].users: it has to be a list"},
      {"rules: [{level: None, nonResourceURLs: [version]}]", "rules[0].nonResourceURLs: \"version\" does not begin"},
      {"rules: [{level: None, nonResourceURLs: [\"/a*b\"]}]", "rules[0].nonResourceURLs: \"/a*b\" has a *"},
      {"rules: [{level: None, nonResourceURLs: [/a], namespaces: [b]}]", "rules[0].nonResourceURLs: rules cannot"},
      {"rules: [{level: None, resources: [{group: apps/v1}]}]",
       "rules[0].resources[0].group: \"apps/v1\" is not a valid API group"},
      {"rules: [{level: None, resources: [{resourceNames: [a]}]}]", "rules[0].resources[0].resourceNames: using"},
      {"rules: [{level: None}]\nomitStages: [Begin]", "policy.omitStages: \"Begin\" is none of"},
      {"rules: [{level: None}]\nomitManagedFields: 1", "policy.omitManagedFields: it is true or false"},
  };
  for (const auto& row : rows) {
    const auto &text = row.first, &message = row.second;
    CAPTURE(text);
    auto policy = Policy::parse(kHead + std::string(text));
    REQUIRE(!policy);
    CHECK_MESSAGE(policy.error().message.starts_with(message), policy.error().message);
  }
  CHECK(!Policy::parse("rules: [{level: None}]"));
  CHECK(!Policy::parse("a: [b"));
}
