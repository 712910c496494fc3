#include "kube/api/flow_control.h"

#include <algorithm>

namespace skerry::api {
namespace {

using json::list_of;

constexpr std::string_view kServiceAccountPrefix = "system:serviceaccount:";

using FlowRule = FlowSchema::Rule;

bool is_or_all(std::string_view pattern, std::string_view value) { return pattern == "*" || pattern == value; }

bool names(const FlowRule::Names& list, std::string_view wanted) {
  return std::ranges::any_of(list, [&](const std::string& item) { return is_or_all(item, wanted); });
}

FlowRule read_flow_rule(const Json& value) {
  FlowRule rule;
  for (const Json& subject : list_of(value, "subjects")) {
    const std::string kind = json::str(subject, "kind");
    if (kind == "User") rule.users.push_back(json::str(subject, {"user", "name"}));
    if (kind == "Group") rule.groups.push_back(json::str(subject, {"group", "name"}));
    if (kind == "ServiceAccount")
      rule.service_accounts.emplace_back(json::str(subject, {"serviceAccount", "namespace"}),
                                         json::str(subject, {"serviceAccount", "name"}));
  }
  const auto texts = [](const Json& of, std::string_view key) { return json::strings(json::find(of, key)); };
  for (const Json& r : list_of(value, "resourceRules"))
    rule.resources.push_back({texts(r, "verbs"), texts(r, "apiGroups"), texts(r, "resources"), texts(r, "namespaces"),
                              json::boolean(r, "clusterScope")});
  for (const Json& r : list_of(value, "nonResourceRules"))
    rule.paths.push_back({texts(r, "verbs"), texts(r, "nonResourceURLs")});
  return rule;
}

bool is_subject(const FlowRule& rule, const UserInfo& user) {
  if (names(rule.users, user.name)) return true;
  for (const std::string& group : rule.groups)
    if (group == "*" || std::ranges::find(user.groups, group) != user.groups.end()) return true;
  if (!user.name.starts_with(kServiceAccountPrefix)) return false;
  const std::string_view account = std::string_view(user.name).substr(kServiceAccountPrefix.size());
  const size_t colon = account.find(':');
  return colon != std::string_view::npos && std::ranges::any_of(rule.service_accounts, [&](const auto& named) {
           return account.substr(0, colon) == named.first && is_or_all(named.second, account.substr(colon + 1));
         });
}

bool is_resource_of(const FlowRule::Resources& rule, const FlowRequest& r) {
  return names(rule.verbs, r.verb) && names(rule.groups, r.group) && names(rule.resources, r.resource) &&
         (r.ns.empty() ? rule.cluster_scope : names(rule.namespaces, r.ns));
}

bool is_path_of(const FlowRule::Paths& rule, const FlowRequest& r) {
  if (!names(rule.verbs, r.verb)) return false;
  return std::ranges::any_of(rule.urls, [&](const std::string& url) {
    if (url.ends_with('*')) return r.path.starts_with(std::string_view(url).substr(0, url.size() - 1));
    return url == r.path;
  });
}

// ---- the default objects

struct DefaultLevel {
  const char* name;
  int shares, lendable, queues, hand_size;
};
constexpr DefaultLevel kLevels[] = {{"system", 30, 33, 64, 6},         {"node-high", 40, 25, 64, 6},
                                    {"leader-election", 10, 0, 16, 4}, {"workload-high", 40, 50, 128, 6},
                                    {"workload-low", 100, 90, 128, 6}, {"global-default", 20, 50, 128, 6}};

Json flow_object(const char* kind, const char* name, Json spec) {
  return {{"apiVersion", "flowcontrol.apiserver.k8s.io/v1"},
          {"kind", kind},
          {"metadata", {{"name", name}, {"annotations", {{kAutoUpdate, "true"}}}}},
          {"spec", std::move(spec)}};
}

Json level_object(const char* name, Json spec) {
  return flow_object("PriorityLevelConfiguration", name, std::move(spec));
}

Json subjects(const char* kind, const char* member, std::initializer_list<const char*> list) {
  Json out = Json::array();
  for (const char* name : list) out.push_back({{"kind", kind}, {member, {{"name", name}}}});
  return out;
}
Json groups(std::initializer_list<const char*> list) { return subjects("Group", "group", list); }
Json users(std::initializer_list<const char*> list) { return subjects("User", "user", list); }
Json system_accounts() {
  return Json::array({{{"kind", "ServiceAccount"}, {"serviceAccount", {{"name", "*"}, {"namespace", "kube-system"}}}}});
}

Json resources(Json verbs, const char* group, Json plurals, bool cluster_scope) {
  Json rule = {{"verbs", std::move(verbs)},
               {"apiGroups", Json::array({group})},
               {"resources", std::move(plurals)},
               {"namespaces", Json::array({"*"})}};
  if (cluster_scope) rule["clusterScope"] = true;
  return rule;
}
Json paths(const char* verb, Json urls) {
  return {{"verbs", Json::array({verb})}, {"nonResourceURLs", std::move(urls)}};
}
const Json& everything() {
  static const Json kAny = Json::array({"*"});
  return kAny;
}

// `resource_rules` null: everything there is.
Json schema_object(const char* name, const char* level, int precedence, const char* distinguisher, Json who,
                   Json resource_rules = nullptr) {
  Json rule = {{"subjects", std::move(who)}};
  if (resource_rules.is_null()) {
    rule["resourceRules"] = Json::array({resources(everything(), "*", everything(), true)});
    rule["nonResourceRules"] = Json::array({paths("*", everything())});
  } else {
    rule["resourceRules"] = std::move(resource_rules);
  }
  Json spec = {{"priorityLevelConfiguration", {{"name", level}}},
               {"matchingPrecedence", precedence},
               {"rules", Json::array({std::move(rule)})}};
  if (*distinguisher != 0) spec["distinguisherMethod"] = {{"type", distinguisher}};
  return flow_object("FlowSchema", name, std::move(spec));
}

std::vector<Json> make_schemas() {
  const auto everybody = [] { return groups({"system:unauthenticated", "system:authenticated"}); };
  Json probes = schema_object("probes", "exempt", 2, "", everybody());
  Json& probing = probes["spec"]["rules"][0];
  probing.erase("resourceRules");
  probing["nonResourceRules"] = Json::array({paths("get", Json::array({"/healthz", "/readyz", "/livez"}))});
  Json electors = users({"system:kube-controller-manager", "system:kube-scheduler"});
  electors.push_back(system_accounts()[0]);
  const Json leases = Json::array({"leases"});
  return {
      schema_object("exempt", "exempt", 1, "", groups({"system:masters"})),
      std::move(probes),
      schema_object(
          "system-leader-election", "leader-election", 100, "ByUser", std::move(electors),
          Json::array({resources(Json::array({"get", "create", "update"}), "coordination.k8s.io", leases, false)})),
      schema_object("system-node-high", "node-high", 400, "ByUser", groups({"system:nodes"}),
                    Json::array({resources(everything(), "", Json::array({"nodes", "nodes/status"}), true),
                                 resources(everything(), "coordination.k8s.io", leases, false)})),
      schema_object("system-nodes", "system", 500, "ByUser", groups({"system:nodes"})),
      schema_object("kube-controller-manager", "workload-high", 800, "ByNamespace",
                    users({"system:kube-controller-manager"})),
      schema_object("kube-scheduler", "workload-high", 800, "ByNamespace", users({"system:kube-scheduler"})),
      schema_object("kube-system-service-accounts", "workload-high", 900, "ByNamespace", system_accounts()),
      schema_object("service-accounts", "workload-low", 9000, "ByUser", groups({"system:serviceaccounts"})),
      schema_object("global-default", "global-default", 9900, "ByUser", everybody()),
      schema_object("catch-all", "catch-all", 10000, "ByUser", everybody()),
  };
}

std::vector<Json> make_levels() {
  std::vector<Json> all;
  all.push_back(level_object(
      "exempt", {{"type", "Exempt"}, {"exempt", {{"nominalConcurrencyShares", 0}, {"lendablePercent", 0}}}}));
  for (const DefaultLevel& level : kLevels)
    all.push_back(level_object(
        level.name,
        {{"type", "Limited"},
         {"limited",
          {{"nominalConcurrencyShares", level.shares},
           {"lendablePercent", level.lendable},
           {"limitResponse",
            {{"type", "Queue"},
             {"queuing", {{"queues", level.queues}, {"handSize", level.hand_size}, {"queueLengthLimit", 50}}}}}}}}));
  all.push_back(level_object(
      "catch-all",
      {{"type", "Limited"},
       {"limited",
        {{"nominalConcurrencyShares", 5}, {"lendablePercent", 0}, {"limitResponse", {{"type", "Reject"}}}}}}));
  return all;
}

}  // namespace

bool FlowSchema::matches(const FlowRequest& request) const {
  return std::ranges::any_of(rules, [&](const Rule& rule) {
    if (!is_subject(rule, request.user)) return false;
    if (!request.is_resource) return std::ranges::any_of(rule.paths, [&](auto& r) { return is_path_of(r, request); });
    return std::ranges::any_of(rule.resources, [&](auto& r) { return is_resource_of(r, request); });
  });
}

std::string FlowSchema::flow_of(const FlowRequest& request) const {
  switch (distinguisher) {
    case Distinguisher::kUser:
      return name + "/" + request.user.name;
    case Distinguisher::kNamespace:
      return name + "/" + request.ns;
    case Distinguisher::kNone:
      break;
  }
  return name;
}

FlowSchema read_flow_schema(const Json& object) {
  const Json& spec = json::find(object, "spec");
  FlowSchema schema;
  schema.name = json::str(object, {"metadata", "name"});
  schema.uid = json::str(object, {"metadata", "uid"});
  schema.level = json::str(spec, {"priorityLevelConfiguration", "name"});
  schema.precedence = json::integer(spec, "matchingPrecedence", 1000);
  const std::string by = json::str(spec, {"distinguisherMethod", "type"});
  if (by == "ByUser") schema.distinguisher = FlowSchema::Distinguisher::kUser;
  if (by == "ByNamespace") schema.distinguisher = FlowSchema::Distinguisher::kNamespace;
  for (const Json& rule : list_of(spec, "rules")) schema.rules.push_back(read_flow_rule(rule));
  return schema;
}

PriorityLevel read_priority_level(const Json& object) {
  const Json& spec = json::find(object, "spec");
  PriorityLevel level;
  level.name = json::str(object, {"metadata", "name"});
  level.uid = json::str(object, {"metadata", "uid"});
  level.exempt = json::str(spec, "type") == "Exempt";
  const Json& bounds = json::find(spec, level.exempt ? "exempt" : "limited");
  level.shares = json::integer(bounds, "nominalConcurrencyShares", level.exempt ? 0 : 30);
  level.lendable = json::integer(bounds, "lendablePercent");
  level.may_borrow = json::integer(bounds, "borrowingLimitPercent", -1);
  const Json& queuing = json::find(bounds, {"limitResponse", "queuing"});
  // Each flow has a hand of the queues.
  if (queuing.is_object())
    level.waiting_each = json::integer(queuing, "handSize", 8) * json::integer(queuing, "queueLengthLimit", 50);
  return level;
}

const std::vector<Json>& default_flow_schemas() {
  static const std::vector<Json> kSchemas = make_schemas();
  return kSchemas;
}

const std::vector<Json>& default_priority_levels() {
  static const std::vector<Json> kAll = make_levels();
  return kAll;
}

bool is_mandatory_flow_object(std::string_view name) { return name == "exempt" || name == "catch-all"; }

}  // namespace skerry::api
