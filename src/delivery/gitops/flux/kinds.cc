#include "delivery/gitops/flux/kinds.h"

#include <algorithm>

#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"

namespace skerry::gitops::flux {

const std::vector<ForeignKind>& kinds() {
  static const std::vector<ForeignKind> all = [] {
    const std::string source = "source.toolkit.fluxcd.io", image = "image.toolkit.fluxcd.io",
                      notification = "notification.toolkit.fluxcd.io";
    const std::vector<std::string> usual{"v1", "v1beta2", "v1beta1"}, alerts{"v1beta3", "v1beta2", "v1beta1"};
    return std::vector<ForeignKind>{
        {source, "GitRepository", "gitrepositories", usual, {"gitrepo"}},
        {source, "OCIRepository", "ocirepositories", {"v1", "v1beta2"}, {"ocirepo"}},
        {source, "HelmRepository", "helmrepositories", usual, {"helmrepo"}},
        {source, "HelmChart", "helmcharts", usual},
        {source, "ExternalArtifact", "externalartifacts", {"v1"}, {}, true, true},
        {"source.extensions.fluxcd.io", "ArtifactGenerator", "artifactgenerators", {"v1beta1"}, {"ag"}},
        {"kustomize.toolkit.fluxcd.io", "Kustomization", "kustomizations", usual, {"ks"}, true, true},
        {"helm.toolkit.fluxcd.io", "HelmRelease", "helmreleases", {"v2", "v2beta2", "v2beta1"}, {"hr"}, true, true},
        {source, "Bucket", "buckets", usual, {}, false},
        {notification, "Alert", "alerts", alerts, {}, false},
        {notification, "Provider", "providers", alerts, {}, false},
        {notification, "Receiver", "receivers", usual, {}, false},
        {image, "ImageRepository", "imagerepositories", usual, {}, false},
        {image, "ImagePolicy", "imagepolicies", usual, {}, false},
        {image, "ImageUpdateAutomation", "imageupdateautomations", usual, {}, false},
    };
  }();
  return all;
}

const ForeignKind* find_kind(std::string_view kind) {
  const auto found = std::ranges::find(kinds(), kind, &ForeignKind::kind);
  return found == kinds().end() ? nullptr : &*found;
}

bool is_flux_object(const ObjectId& id, std::string_view kind) {
  const ForeignKind* known = find_kind(kind);
  return known != nullptr && id.is(known->group, kind);
}

std::string generated_name(const ObjectId& id) {
  const std::vector<std::string>& short_names = find_kind(id.kind)->short_names;
  return (short_names.empty() ? to_lower(id.kind) : short_names[0]) + "." + id.ns + "." + id.name;
}

std::string generated_namespace(const Json& object) {
  const ObjectId id = ObjectId::of(object);
  const bool has_account = (id.kind == "Kustomization" || id.kind == "HelmRelease") &&
                           !json::find(object, {"spec", "serviceAccountName"}).is_null() &&
                           json::find(object, {"spec", "serviceAccountName"}) != "";
  return has_account || client::is_written_by_tenant(object) ? id.ns : kAdministratorsNamespace;
}

Json new_generated(const char* kind, const std::string& ns, const std::string& name, Json spec) {
  return {{"apiVersion", "skerry.io/v1"},
          {"kind", kind},
          {"metadata", {{"namespace", ns}, {"name", name}}},
          {"spec", std::move(spec)}};
}

}  // namespace skerry::gitops::flux
