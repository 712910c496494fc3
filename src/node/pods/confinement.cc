#include "node/pods/confinement.h"

#include "kube/api/apparmor.h"
#include "kube/api/pod.h"

namespace skerry::agent {
namespace {

Json requested_apparmor_profile(const Json& pod, const Json& container) {
  Json profile = json::find(container, {"securityContext", "appArmorProfile"});
  const std::string key = std::string(api::kAppArmorAnnotation) + json::str(container, "name");
  if (profile.is_null()) profile = api::annotated_profile(json::str(pod, {"metadata", "annotations", key}));
  if (profile.is_null()) profile = json::find(pod, {"spec", "securityContext", "appArmorProfile"});
  return profile;
}

}  // namespace

bool gets_default_apparmor(const Json& pod, const Json& container, const Json& node) {
  return requested_apparmor_profile(pod, container).is_null() &&
         !json::boolean(container, {"securityContext", "privileged"}) &&
         json::str(node, {"metadata", "annotations", api::kAppArmorDefault}) == "true";
}

std::string apparmor_profile(const Json& pod, const Json& container) {
  const Json profile = requested_apparmor_profile(pod, container);
  if (json::str(profile, "type") != "RuntimeDefault") return json::str(profile, "localhostProfile");
  return json::boolean(container, {"securityContext", "privileged"}) ? "" : runtime::kDefaultAppArmorProfile;
}

std::optional<PodFailure> refuse_apparmor(const Json& pod, const runtime::Abilities& abilities) {
  if (abilities.apparmor) return std::nullopt;
  for (const char* list : {"initContainers", "containers"})
    for (auto& container : json::list_of(json::find(pod, "spec"), list))
      if (!apparmor_profile(pod, container).empty())
        return PodFailure{"AppArmor", "Pod was rejected: Cannot enforce AppArmor: AppArmor is not enabled on the host"};
  return std::nullopt;
}

bool may_relabel(const Json& pod, const std::string& volume) {
  for (auto& v : json::list_of(json::find(pod, "spec"), "volumes"))
    for (const char* kind : {"emptyDir", "configMap", "secret", "downwardAPI", "projected"})
      if (v.contains(kind) && json::str(v, "name") == volume) return true;
  return false;
}

Result<std::string> runtime_handler(const Json& pod, const Lookup& lookup) {
  const std::string name = json::str(pod, {"spec", "runtimeClassName"});
  if (name.empty()) return name;
  const auto found = lookup({api::kRuntimeClasses, "", name});
  if (found) return json::str((*found)->json(), "handler");
  const char* why = found.error().is(Reason::kNotFound) ? "not found" : "is not known yet: waiting for the API server";
  return Error(found.error().reason, "runtimeclass.node.k8s.io \"" + name + "\" " + why);
}

Json handlers_status(const runtime::Abilities& abilities) {
  const Json features = {{"recursiveReadOnlyMounts", abilities.recursive_read_only},
                         {"userNamespaces", abilities.user_namespaces}};
  Json handlers = Json::array();
  for (auto& name : abilities.handlers) handlers.push_back({{"name", name}, {"features", features}});
  return handlers;
}

}  // namespace skerry::agent
