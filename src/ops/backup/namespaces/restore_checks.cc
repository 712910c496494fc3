#include "ops/backup/namespaces/restore_checks.h"

#include <algorithm>

#include "kube/api/estate.h"
#include "kube/api/local_path.h"
#include "kube/api/node_storage.h"
#include "kube/api/quantity.h"
#include "kube/api/replication.h"
#include "kube/api/saving_holder.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_inventory.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "ops/backup/namespaces/objects.h"
#include "ops/backup/namespaces/swap_capacity.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {
namespace {

std::string enlarging_command(const Json& claim, int64_t bytes) {
  constexpr int64_t kMebibyte = 1 << 20;
  return "`kubectl -n " + json::str(claim, {"metadata", "namespace"}) + " patch pvc " + name_of(claim) +
         R"( -p '{"spec":{"resources":{"requests":{"storage":")" +
         std::to_string(bytes / kMebibyte + (bytes % kMebibyte > 0 ? 1 : 0)) + R"(Mi"}}}}'`)";
}

}  // namespace

int64_t requested_bytes(const Json& claim) {
  return api::Quantity::from_json(json::find(claim, {"spec", "resources", "requests", "storage"})).value();
}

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

Json volumes_with_requests(const Json& contents) {
  Json volumes = json::list_of(contents, "volumes");
  for (Json& volume : volumes)
    for (const Json& object : json::list_of(contents, "objects"))
      if (volume.is_object() && kind_of(object) == "PersistentVolumeClaim" &&
          name_of(object) == json::str(volume, "claim"))
        volume["request"] = json::find(object, {"spec", "resources", "requests", "storage"});
  return volumes;
}

Status check_claim_size(const Json& claim, const Json& volumes_with_requests) {
  const int64_t size = requested_bytes(claim);
  const int64_t usable = size - size / 4;  // The file system needs some of it.
  for (const Json& volume : volumes_with_requests) {
    if (json::str(volume, "claim") != name_of(claim) || json::integer(volume, "bytes") <= usable) continue;
    const int64_t former = api::Quantity::from_json(json::find(volume, "request")).value();
    if (former <= size) continue;
    const std::string cause = "claim " + name_of(claim) + " is smaller than it was in the backup. ";
    if (json::str(claim, {"status", "phase"}) != "Bound")
      return Error(Reason::kBadRequest, cause + "It has no volume, so delete it, and the restore creates it");
    return Error(Reason::kBadRequest, cause + "To enlarge it, run " + enlarging_command(claim, former));
  }
  return {};
}

std::string advice_to_enlarge(const Json& claim, int64_t saved_bytes) {
  const int64_t size = requested_bytes(claim), larger = std::min(std::max(size, saved_bytes), INT64_MAX / 2);
  if (saved_bytes <= size / 2 || json::str(claim, {"status", "phase"}) != "Bound") return "";
  return ". If the data does not fit, run " + enlarging_command(claim, larger + larger / 2) + " and restore again";
}

Result<std::string> shortage_for_swap(Cluster& cluster, const std::string& ns, Json swapped, Json saved) {
  SwapCapacity capacity{.swapped = std::move(swapped), .saved = std::move(saved)};
  capacity.claims = TRY(cluster.list(core_path(ns, "/persistentvolumeclaims")));
  capacity.quotas = TRY(cluster.list(core_path(ns, "/resourcequotas")));
  capacity.nodes = TRY(cluster.list("/api/v1/nodes"));
  TRY(cluster.for_each("/api/v1/persistentvolumes", [&](Json volume) {
    if (json::find(volume, {"metadata", "annotations"}).contains(api::volume_data::kReplacedBy) &&
        json::str(volume, {"status", "phase"}) == "Released" &&
        json::str(volume, {"spec", "claimRef", "namespace"}) == ns)
      capacity.retained.push_back(std::move(volume));
    return Status();
  }));
  const std::string shortage = capacity.shortage();
  return shortage.empty() ? "" : "fresh volumes do not fit, because " + shortage;
}

Result<Json> probe_replicated(Cluster& cluster, const BackupOptions& options, const Json& claim) {
  namespace volume_data = api::volume_data;
  const std::string node = node_of_claim(claim), ns = json::str(claim, {"metadata", "namespace"});
  if (node.empty() || volume_data::is_being_restored(claim) || !volume_data::check_state_is_known(claim) ||
      (volume_data::needs_fresh_volume(claim) && !api::volume_inventory::may_be_on_peers(claim)))
    return claim;
  const auto volume =
      cluster.ask("GET", "/api/v1/persistentvolumes/" + url_encode(json::str(claim, {"spec", "volumeName"})));
  if (volume && json::str(*volume, {"metadata", "annotations", api::estate::kReplicated}) != "true") return claim;
  const auto host = cluster.ask("GET", "/api/v1/nodes/" + url_encode(node));
  if (host && json::str(*host, {"metadata", "annotations", api::estate::kEnabled}).empty()) return claim;
  // Only a mount shows a loss. Unlike the holder of a restore, this one does not make the node create the volume again.
  Holder probe(cluster, ns, {name_of(claim)}, options.tell);
  TRY(probe.make(placement_on(node)));
  const MonoTime end = cluster.clock().mono() + options.patience;
  const Status mounted = probe.await(end);
  // A server that can swap volumes answers a node's report of a loss at once.
  constexpr seconds kServerReaction{5};
  for (MonoTime lost_since = cluster.clock().mono();; sleep_for(milliseconds(50))) {
    Json current = TRY(cluster.ask("GET", core_path(ns, "/persistentvolumeclaims/" + name_of(claim))));
    const bool is_missing = api::condition_is_true(current, api::volume_inventory::kMissing);
    const std::string reason = json::str(volume_data::unavailability(current), "reason");
    if (mounted ? !is_missing : is_missing || (!reason.empty() && reason != volume_data::kLost)) return current;
    if (mounted || reason != volume_data::kLost) lost_since = cluster.clock().mono();
    if (cluster.clock().mono() - lost_since >= kServerReaction)
      return Error(Reason::kServiceUnavailable,
                   "the data of claim " + name_of(claim) +
                       " is lost, and the server does not offer a fresh volume. A restore in place could overwrite "
                       "newer copies on other nodes. Upgrade the servers, or restore into another namespace with -n");
    if (cluster.clock().mono() >= end)
      return mounted ? Error(Reason::kTimeout, "the status of claim " + name_of(claim) + " is not up to date")
                     : mounted.error();
  }
}

Result<bool> has_lost_volume_returned(Cluster& cluster, const BackupOptions& options, const Json& claim) {
  const std::string node = node_of_claim(claim), ns = json::str(claim, {"metadata", "namespace"});
  if (node.empty() || !api::volume_inventory::may_be_on_peers(claim) || !api::volume_data::check_state_is_known(claim))
    return false;
  if (const auto host = cluster.ask("GET", "/api/v1/nodes/" + url_encode(node));
      host && !api::node_storage::reports_copies(*host))
    return Error(Reason::kServiceUnavailable, "upgrade node " + node +
                                                  ", which cannot check whether the data of claim " + name_of(claim) +
                                                  " has returned since the interrupted restore");
  Holder probe(cluster, ns, {name_of(claim)}, options.tell);
  TRY(probe.make(placement_on(node), {{api::volume_copy::kSavesOnly, "true"}}));
  const Status mounted = probe.await(cluster.clock().mono() + options.patience);
  if (!mounted && !mounted.error().is(Reason::kTimeout)) return mounted.error();
  return static_cast<bool>(mounted);
}

bool awaits_last_backup(const Json& claim) {
  namespace volume_data = api::volume_data;
  const std::string reason = json::str(volume_data::unavailability(claim), "reason");
  return json::str(claim, {"metadata", "annotations", volume_data::kRestoring})
             .ends_with(volume_data::preserving_mark(claim, kLastBackupSuffix)) &&
         !volume_data::needs_fresh_volume(claim) && !api::condition_is_true(claim, api::volume_inventory::kMissing) &&
         (reason.empty() || reason == volume_data::kBeingRestored || reason == volume_data::kRestoreIncomplete);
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
