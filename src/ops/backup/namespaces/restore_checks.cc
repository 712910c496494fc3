#include "ops/backup/namespaces/restore_checks.h"

#include <algorithm>

#include "kube/api/estate.h"
#include "kube/api/local_path.h"
#include "kube/api/replication.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"
#include "ops/backup/namespaces/objects.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {

Status check_storage_class(Cluster& cluster, const Json& claim) {
  const std::string name = json::str(claim, {"spec", "storageClassName"});
  if (!is_dns_subdomain(name)) return {};
  const auto found = cluster.ask("GET", "/apis/storage.k8s.io/v1/storageclasses/" + name);
  if (!found && !found.error().is(Reason::kNotFound))
    return found.error().is(Reason::kForbidden) ? Status() : found.error();
  const std::string provisioner = found ? json::str(*found, "provisioner") : "";
  if (provisioner == api::local_path::kProvisioner || provisioner == api::replication::kDriver) return {};
  return Error(Reason::kBadRequest, "claim " + name_of(claim) + " needs the StorageClass " + name +
                                        (found ? ", whose provisioner is not built in" : ", which does not exist"));
}

Status check_fresh_volume(Cluster& cluster, const Json& claim) {
  if (json::str(claim, {"spec", "storageClassName"}).empty() || !json::find(claim, {"spec", "selector"}).empty())
    return Error(Reason::kBadRequest, "claim " + name_of(claim) + " has a selector or no StorageClass");
  return check_storage_class(cluster, claim);
}

bool mentions_peer_copies(const std::string& message) {
  return message.find("Other nodes may have a copy") != std::string::npos;
}

Status check_peer_copies(Cluster& cluster, const BackupOptions& options, const Json& claim) {
  const std::string node = node_of_claim(claim);
  if (node.empty() || options.discards_peer_copies) return {};
  const auto volume =
      cluster.ask("GET", "/api/v1/persistentvolumes/" + url_encode(json::str(claim, {"spec", "volumeName"})));
  if (volume && json::str(*volume, {"metadata", "annotations", api::estate::kReplicated}) != "true") return {};
  const auto host = cluster.ask("GET", "/api/v1/nodes/" + url_encode(node));
  if (host && json::str(*host, {"metadata", "annotations", api::estate::kEnabled}).empty()) return {};
  // Only a mount shows a loss. Unlike the holder of a restore, this one does not make the node create the volume again.
  Holder probe(cluster, json::str(claim, {"metadata", "namespace"}), {name_of(claim)}, options.tell);
  TRY(probe.make(placement_on(node)));
  Status mounted = probe.await(cluster.clock().mono() + options.patience);
  if (mounted || mounted.error().message.find(api::volume_data::kAcceptLoss) == std::string::npos) return mounted;
  if (!volume && !mentions_peer_copies(mounted.error().message)) return {};
  return Error(Reason::kConflict,
               "other nodes may have a newer copy of claim " + name_of(claim) +
                   ", which this restore would replace. Check with `skerry replace status` on node " + printable(node) +
                   ". To restore anyway, add --discard-peer-copies");
}

const Json* partly_swapped_claim(const Json& claims) {
  const Json* swapped = nullptr;
  bool has_unchanged = false;
  for (const Json& claim : claims) {
    if (api::volume_data::preserved_volume(claim).empty()) continue;
    const auto is_filled_staging = [&](const Json& other) {
      return name_of(other) == api::volume_data::staging_claim_name(json::str(claim, {"metadata", "uid"})) &&
             json::find(other, {"metadata", "annotations"}).contains(api::volume_data::kRestoredFrom);
    };
    if (!api::volume_data::awaits_swap(claim) || std::ranges::any_of(claims, is_filled_staging)) swapped = &claim;
    else has_unchanged = true;
  }
  return has_unchanged ? swapped : nullptr;
}

}  // namespace skerry::backup
