#include "control/vpa/spec.h"

#include <algorithm>

#include "kube/api/catalog.h"
#include "kube/api/quantity.h"
#include "lib/base/strings.h"

namespace skerry::vpa {
namespace {

constexpr size_t kMostOwners = 4;

Error bad_spec(const std::string& field, const std::string& why) { return {Reason::kInvalid, field + ": " + why}; }

Result<Mode> read_mode(const std::string& name) {
  if (name == "Off") return Mode::kOff;
  if (name == "Initial") return Mode::kInitial;
  if (name == "Recreate" || name == "Auto") return Mode::kRecreate;
  if (name == "InPlaceOrRecreate") return Mode::kInPlaceOrRecreate;
  if (name == "InPlace") return Mode::kInPlace;
  return bad_spec("spec.updatePolicy.updateMode", in_quotes(name) + " is not a mode");
}

Result<ContainerPolicy> read_policy(const Json& given, const std::string& path) {
  for (const char* field : {"startupBoost", "oomBumpUpRatio", "oomMinBumpUp", "memoryAggregationIntervalSeconds",
                            "memoryAggregationIntervalCount"})
    if (given.contains(field)) return bad_spec(path + field, "it is not supported");
  ContainerPolicy policy{.requests_only = json::str(given, "controlledValues") == "RequestsOnly",
                         .min_allowed = json::find(given, "minAllowed"),
                         .max_allowed = json::find(given, "maxAllowed")};
  for (const char* resource : {"cpu", "memory"}) {
    const Json& most = json::find(policy.max_allowed, resource);
    const auto least = api::Quantity::from_json(json::find(policy.min_allowed, resource));
    if (!most.is_null() &&
        (api::Quantity::from_json(most) < least || api::Quantity::from_json(most) <= api::Quantity()))
      return bad_spec(path + "maxAllowed." + resource, "it must be positive, and at least minAllowed");
  }
  if (given.contains("controlledResources")) {
    policy.resources.clear();
    for (const std::string& resource : json::strings(json::find(given, "controlledResources"))) {
      if (resource != "cpu" && resource != "memory")
        return bad_spec(path + "controlledResources", in_quotes(resource) + " is neither cpu nor memory");
      policy.resources.insert(resource);
    }
  }
  if (json::str(given, "mode") == "Off") policy.resources.clear();
  return policy;
}

}  // namespace

const api::Gvr* workload_gvr(const api::OwnerReference& owner) {
  if (owner.api_version == "batch/v1" && owner.kind == "Job") return &api::kJobs;
  if (owner.api_version == "v1" && owner.kind == "ReplicationController") return &api::kReplicationControllers;
  if (owner.api_version != "apps/v1") return nullptr;
  if (owner.kind == "ReplicaSet") return &api::kReplicaSets;
  if (owner.kind == "Deployment") return &api::kDeployments;
  if (owner.kind == "StatefulSet") return &api::kStatefulSets;
  return owner.kind == "DaemonSet" ? &api::kDaemonSets : nullptr;
}

Result<Spec> Spec::parse(const Json& autoscaler) {
  const Json &given = json::find(autoscaler, "spec"), &update = json::find(given, "updatePolicy");
  Spec spec{.target = json::find(given, "targetRef"),
            .min_replicas = json::integer(update, "minReplicas", 2),
            .eviction_requirements = json::list_of(update, "evictionRequirements")};
  spec.mode = TRY(read_mode(json::str(update, "updateMode", "Recreate")));
  if (json::str(spec.target, "apiVersion").empty()) {
    const std::string kind = json::str(spec.target, "kind");
    spec.target["apiVersion"] = kind.ends_with("Job") ? "batch/v1" : kind == "ReplicationController" ? "v1" : "apps/v1";
  }
  if (given.contains("startupBoost")) return bad_spec("spec.startupBoost", "it is not supported");
  if (update.contains("evictAfterOOMSeconds"))
    return bad_spec("spec.updatePolicy.evictAfterOOMSeconds", "it is not supported");
  for (const Json& recommender : json::list_of(given, "recommenders"))
    if (json::str(recommender, "name") != "default")
      return bad_spec("spec.recommenders", "only the recommender \"default\" is built in");
  size_t index = 0;
  for (const Json& entry : json::list_of(json::find(given, "resourcePolicy"), "containerPolicies")) {
    const std::string path = "spec.resourcePolicy.containerPolicies[" + std::to_string(index++) + "].";
    const std::string name = json::str(entry, "containerName");
    if (name.empty()) return bad_spec(path + "containerName", "it must be a name or \"*\"");
    spec.policies.emplace(name, TRY(read_policy(entry, path)));
  }
  spec.policies.try_emplace("*");
  return spec;
}

const ContainerPolicy& Spec::policy_of(const std::string& container) const {
  const auto own = policies.find(container);
  return own != policies.end() ? own->second : policies.at("*");
}

bool Spec::controls(const std::vector<api::OwnerReference>& owners) const {
  const std::string api_version = json::str(target, "apiVersion");
  return std::ranges::any_of(owners, [&](const api::OwnerReference& owner) {
    return owner.kind == json::str(target, "kind") && owner.name == json::str(target, "name") &&
           api::split_api_version(owner.api_version).first == api::split_api_version(api_version).first;
  });
}

std::vector<api::OwnerReference> controllers_of(const api::Meta& pod, const FindOwner& find) {
  std::vector<api::OwnerReference> owners;
  api::ObjectPtr object;  // keeps `next` alive
  for (const api::OwnerReference* next = pod.controller(); next != nullptr && owners.size() < kMostOwners;) {
    const api::OwnerReference& owner = owners.emplace_back(*next);
    const api::Gvr* gvr = workload_gvr(owner);
    object = gvr != nullptr ? find(*gvr, owner.name) : nullptr;
    next = object && object->meta().uid == owner.uid ? object->meta().controller() : nullptr;
  }
  return owners;
}

}  // namespace skerry::vpa
