#include "delivery/gitops/applications/prune.h"

#include <algorithm>

#include "delivery/render/flux_options.h"
#include "kube/api/catalog.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

// Empty if the name does not end in a hash.
std::string_view name_before_hash(std::string_view name) {
  constexpr size_t kHashLength = 10;
  const size_t last = name.find_last_not_of("2456789bcdfghkmt");
  if (last == name.npos || name[last] != '-' || name.size() - last - 1 != kHashLength) return {};
  return name.substr(0, last);
}

constexpr std::string_view kKeepingOptions[] = {"Prune=false", "Delete=false", "Prune=confirm", "Delete=confirm"};

bool has_string(const Json& value, const std::string& text) {
  if (value.is_string()) return value.get_ref<const std::string&>() == text;
  return value.is_structured() && std::ranges::any_of(value, [&](const Json& part) { return has_string(part, text); });
}

bool has_ended(const Json& pod_or_job) {
  return api::is_pod_terminal(pod_or_job) || api::condition_is_true(pod_or_job, "Complete") ||
         api::condition_is_true(pod_or_job, "Failed") || is_being_deleted(pod_or_job);
}

}  // namespace

bool within_prune_limit(const Json& limit, size_t vanishing, size_t before, size_t after) {
  constexpr size_t kAlwaysFew = 3;
  if (vanishing == 0) return true;
  if (limit.is_number_integer()) return static_cast<int64_t>(vanishing) <= limit.get<int64_t>();
  const std::string share = limit.is_string() ? limit.get<std::string>() : "50%";
  const int64_t percent = parse_int(share.substr(0, share.find('%'))).value_or(0);
  if (percent >= 100) return true;
  return percent > 0 && after > 0 && vanishing <= std::max(kAlwaysFew, before * static_cast<size_t>(percent) / 100);
}

std::string added_namespace_key(const Json& spec, const std::string& default_namespace) {
  if (!json::find(spec, "argoCD").contains("managedNamespaceMetadata") && !json::boolean(spec, {"fleet", "bundle"}))
    return {};
  return ObjectId{"v1", "Namespace", "", json::str(spec, "targetNamespace", default_namespace)}.key();
}

bool have_same_generator(const ObjectId& one, const ObjectId& other) {
  const std::string_view stem = name_before_hash(one.name);
  return one.holds_only_values() && one.kind == other.kind && one.ns == other.ns && !stem.empty() &&
         stem == name_before_hash(other.name);
}

bool has_successor(const Release& release, const ObjectId& id) {
  return std::ranges::any_of(release.items,
                             [&](const Release::Item& item) { return have_same_generator(id, item.id); });
}

// The hash makes the name unique, so any field that has it is a reference.
bool needs_generated(const Json& pod_or_job, const std::string& name) {
  return !has_ended(pod_or_job) && has_string(json::find(pod_or_job, "spec"), name);
}

bool is_reconcile_disabled(const Json& object) {
  return render::has_flux_policy(object, "kustomize.toolkit.fluxcd.io/reconcile", "disabled");
}

bool holds_no_data(const ObjectId& id) {
  if (id.is("", "PersistentVolumeClaim") || id.is("", "PersistentVolume") || id.is_foundation()) return false;
  if (id.is("argoproj.io", "Rollout") || id.is("skerry.io", "Source") || id.is("helm.cattle.io", "HelmChartConfig"))
    return true;
  return id.api_version.starts_with("gateway.networking.k8s.io/") ||
         std::ranges::any_of(api::Catalog::builtin(),
                             [&](const api::Resource& row) { return id.is(row.group, row.kind); });
}

bool is_kept(const Json& object) {
  if (const std::string said = annotation_in(object, "skerry.io/prune"); !said.empty()) return said != "true";
  if (to_lower(trim(annotation_in(object, "helm.sh/resource-policy"))) == "keep" || is_reconcile_disabled(object) ||
      render::has_flux_policy(object, "kustomize.toolkit.fluxcd.io/ssa", "ignore") ||
      render::has_flux_policy(object, "kustomize.toolkit.fluxcd.io/prune", "disabled"))
    return true;
  for (const std::string_view option : kKeepingOptions)
    if (has_sync_option(object, option)) return true;
  const ObjectId id = ObjectId::of(object);
  if (id.is("apps", "StatefulSet"))
    return json::str(object, {"spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted"}) == "Delete";
  return id.is_foundation() || id.is("", "PersistentVolumeClaim") || id.is("", "PersistentVolume") ||
         id.is("snapshot.storage.k8s.io", "VolumeSnapshot");
}

bool is_kept(const Json& object, const Json& spec) {
  if (is_kept(object)) return true;
  if (!annotation_in(object, "skerry.io/prune").empty()) return false;
  const std::string own = annotation_in(object, "argocd.argoproj.io/sync-options");
  return std::ranges::any_of(
      json::strings(json::find(spec, {"argoCD", "syncOptions"})), [&](const std::string& option) {
        return std::ranges::contains(kKeepingOptions, option) && !own.contains(option.substr(0, option.find('=') + 1));
      });
}

}  // namespace skerry::gitops
