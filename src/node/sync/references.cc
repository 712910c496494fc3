#include "node/sync/references.h"

#include "kube/api/devices.h"
#include "kube/api/network_attachments.h"
#include "kube/api/pod_certificates.h"
#include "kube/api/replication.h"
#include "kube/api/storage.h"
#include "kube/auth/pod_references.h"

namespace skerry::agent {

Reference any_trust_bundle() { return {api::pod_certificates::kTrustBundles, "", ""}; }

std::set<Reference> references_of(const api::Gvr& gvr, const Json& object) {
  std::set<Reference> found;
  // Before that, the node may not read the volume.
  if (gvr == api::kPersistentVolumeClaims && json::str(object, {"status", "phase"}) == "Bound")
    found.insert({api::kPersistentVolumes, "", json::str(object, {"spec", "volumeName"})});
  if (gvr == api::kPersistentVolumes)
    for (auto& [ns, name] : auth::node_secrets_of_volume(object)) found.insert({api::kSecrets, ns, name});
  const auto add_csi_driver = [&](const Json& volume) {
    if (auto name = json::str(volume, {"csi", "driver"}); !name.empty())
      found.insert({api::storage::kCsiDrivers, "", name});
  };
  if (gvr == api::kPersistentVolumes && !api::replication::is_synchronous(object))
    add_csi_driver(json::find(object, "spec"));
  if (gvr != api::kPods) return found;
  for (auto& volume : json::list_of(json::find(object, "spec"), "volumes")) add_csi_driver(volume);
  const std::string ns = json::str(object, {"metadata", "namespace"});
  if (std::string name = json::str(object, {"spec", "runtimeClassName"}); !name.empty())
    found.insert({api::kRuntimeClasses, "", name});
  if (const auto networks = api::network_attachments::parse(
          json::str(object, {"metadata", "annotations", api::network_attachments::kNetworks}), ns))
    for (const auto& network : *networks) found.insert({api::network_attachments::gvr(), network.ns, network.name});
  if (!api::pod_certificates::projections_of(object, "clusterTrustBundle").empty()) found.insert(any_trust_bundle());
  for (auto& reference : auth::references_of_pod(object))
    for (auto* kept : {&api::kConfigMaps, &api::kSecrets, &api::kPersistentVolumeClaims, &api::kResourceClaims})
      if (reference.resource == kept->resource && !reference.name.empty()) found.insert({*kept, ns, reference.name});
  return found;
}

}  // namespace skerry::agent
