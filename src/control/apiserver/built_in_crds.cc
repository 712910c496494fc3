#include "control/apiserver/built_in_crds.h"

#include "lib/base/strings.h"

namespace skerry::apiserver {

std::string crd_requested_by_helm(const api::Request& request) {
  if (!request.subresource.empty() ||
      (request.gvr != api::kCustomResourceDefinitions && request.gvr != api::kRuntimeClasses))
    return "";
  const bool creates = request.verb == api::Verb::kCreate;
  if (!request.user_agent.starts_with("Helm/") && !(creates && request.gvr == api::kRuntimeClasses)) return "";
  if (!creates && request.patch_type != api::PatchType::kApply && request.verb != api::Verb::kGet) return "";
  std::string name = creates ? json::str(request.body, {"metadata", "name"}) : request.name;
  return name.ends_with(".skerry.io") || name.ends_with(".k8s.io") ? "" : name;
}

Status yield_to_helm(const api::Object& existing, api::Request& request) {
  const api::Meta& meta = existing.meta();
  const std::string* mark = api::find_label(meta.labels, "skerry.io/built-in");  // see app/server/definitions.h
  const auto is_changed = [&](const std::string& as_installed) {
    if (request.gvr != api::kRuntimeClasses) return !as_installed.ends_with("." + std::to_string(meta.generation));
    const Json runtime_class = existing.json();
    return runtime_class.contains("scheduling") || runtime_class.contains("overhead");
  };
  if (mark == nullptr || is_changed(*mark) || api::find_label(meta.labels, "app.kubernetes.io/managed-by") != nullptr)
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
