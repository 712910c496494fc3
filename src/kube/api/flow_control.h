// FlowControl: what FlowSchemas and PriorityLevelConfigurations say: to which level a request belongs, and with whom it
// shares its turns there. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kube/api/request.h"
#include "lib/json/json.h"

namespace skerry::api {

extern const Gvr kFlowSchemas, kPriorityLevels;  // made in gvr.cc

// What rules look at.
struct FlowRequest {
  const UserInfo& user;
  std::string verb{};  // of a resource: RBAC's; of another path: the method in lower case
  bool is_resource = false;
  std::string group{}, resource{};  // "nodes/status" for a subresource
  std::string ns{};                 // empty: the cluster's, or all
  std::string path{};               // of what is no resource
};

struct FlowSchema {
  std::string name{}, uid{}, level{};
  int64_t precedence = 0;  // the lowest that matches decides, of several the first by name
  // Whose requests take turns as one: all, a user's, a namespace's.
  enum class Distinguisher { kNone, kUser, kNamespace } distinguisher = Distinguisher::kNone;
  struct Rule {
    using Names = std::vector<std::string>;  // "*" stands for all.
    struct Resources {
      Names verbs, groups, resources, namespaces;
      bool cluster_scope;
    };
    struct Paths {
      Names verbs, urls;
    };
    Names users, groups;
    std::vector<std::pair<std::string, std::string>> service_accounts;  // namespace and name
    std::vector<Resources> resources;
    std::vector<Paths> paths;
  };
  std::vector<Rule> rules{};

  bool matches(const FlowRequest& request) const;
  std::string flow_of(const FlowRequest& request) const;
};
FlowSchema read_flow_schema(const Json& object);

struct PriorityLevel {
  std::string name{}, uid{};
  bool exempt = false;       // nothing bounds it
  int64_t shares = 30;       // of what the server can do at once, beside the other levels'
  int64_t lendable = 0;      // per cent of that, while it does not need them
  int64_t may_borrow = -1;   // per cent of its own, at most; -1: any
  int64_t waiting_each = 0;  // how many of one flow may wait; 0: none, they are refused
};
PriorityLevel read_priority_level(const Json& object);

// Those that each cluster has, as Kubernetes 1.36 makes them.
const std::vector<Json>& default_flow_schemas();
const std::vector<Json>& default_priority_levels();
// "exempt" and "catch-all" of both kinds: what the server cannot be without.
bool is_mandatory_flow_object(std::string_view name);
// On both kinds: "true" where the server keeps the spec as it makes it.
inline constexpr std::string_view kAutoUpdate = "apf.kubernetes.io/autoupdate-spec";

}  // namespace skerry::api
