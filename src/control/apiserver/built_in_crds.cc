#include "control/apiserver/built_in_crds.h"

#include "kube/api/built_in_crd.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {

std::string crd_requested_by_helm(const api::Request& request) {
  if (!request.subresource.empty() ||
      (request.gvr != api::kCustomResourceDefinitions && request.gvr != api::kRuntimeClasses))
    return "";
  const bool creates = request.verb == api::Verb::kCreate;
  if (!creates && request.patch_type != api::PatchType::kApply && request.verb != api::Verb::kGet) return "";
  std::string name = creates ? json::str(request.body, {"metadata", "name"}) : request.name;
  const bool is_helm = request.user_agent.starts_with("Helm/");
  // A copy of the built-in CRD, as from a backup, brings no controller of its own.
  const bool is_copy = json::find(request.body, {"metadata", "labels"}).contains(api::kBuiltInLabel);
  if (api::yields_to_any_installer(name)) return (is_helm || creates) && !is_copy ? name : "";
  if (!is_helm && !(creates && request.gvr == api::kRuntimeClasses)) return "";
  return name.ends_with(".skerry.io") || name.ends_with(".k8s.io") ? "" : name;
}

Status yield_to_helm(const api::Object& existing, api::Request& request) {
  const api::Meta& meta = existing.meta();
  const auto is_changed = [&] {
    if (request.gvr != api::kRuntimeClasses) return !api::is_unchanged_built_in(meta);
    const Json runtime_class = existing.json();
    return runtime_class.contains("scheduling") || runtime_class.contains("overhead");
  };
  if (api::find_label(meta.labels, api::kBuiltInLabel) == nullptr || is_changed() ||
      api::find_label(meta.labels, "app.kubernetes.io/managed-by") != nullptr)
    return {};
  if (request.verb == api::Verb::kGet)
    return Error(Reason::kNotFound, request.gvr.group_resource() + " " + in_quotes(meta.name) + " not found");
  if (request.verb == api::Verb::kPatch) {
    request.options.force = true;
    return {};
  }
  request.verb = api::Verb::kUpdate;
  request.name = meta.name;
  request.body["metadata"]["resourceVersion"] = std::to_string(meta.revision);
  return {};
}

}  // namespace skerry::apiserver
