#include "ops/backup/namespaces/staging_claim.h"

#include "kube/api/pod.h"
#include "kube/api/storage.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_inventory.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "ops/backup/namespaces/objects.h"

namespace skerry::backup {

StagingClaim::StagingClaim(Cluster& cluster, const BackupOptions& options, Json claim, std::string id)
    : cluster_(cluster),
      options_(options),
      claim_(std::move(claim)),
      id_(std::move(id)),
      ns_(json::str(claim_, {"metadata", "namespace"})),
      name_(api::volume_data::staging_claim_name(json::str(claim_, {"metadata", "uid"}))) {}

Status StagingClaim::create(const std::string& node) {
  const Json type = {{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}};
  Json staging = type, owner = type;
  owner["name"] = name_of(claim_);
  owner["uid"] = json::str(claim_, {"metadata", "uid"});
  staging["metadata"] = {{"name", name_}, {"ownerReferences", Json::array({owner})}};
  staging["metadata"]["annotations"] = {{api::volume_data::kStagingFor, name_of(claim_)},
                                        {api::volume_data::kRestoring, id_}};
  if (!node.empty()) staging["metadata"]["annotations"][api::storage::kSelectedNode] = node;
  staging["spec"] = json::find(claim_, "spec");
  for (const char* key : {"volumeName", "dataSource", "dataSourceRef"}) staging["spec"].erase(key);
  const auto created = cluster_.ask("POST", core_path(ns_, "/persistentvolumeclaims"), staging);
  if (!created)
    return Error(created.error().reason,
                 "cannot create a fresh volume for claim " + name_of(claim_) + ": " + created.error().message);
  const bool may_be_usable = options_.replacement == Replacement::kSwap || options_.replaces_volumes;
  if (!may_be_usable || json::str(claim_, {"status", "phase"}) != "Bound") return {};
  Json patch;
  patch["metadata"]["annotations"][api::volume_data::kReplacedBy] = json::str(*created, {"metadata", "uid"});
  (void)TRY(cluster_.ask("PATCH", "/api/v1/persistentvolumes/" + url_encode(json::str(claim_, {"spec", "volumeName"})),
                         patch));
  return {};
}

Status StagingClaim::remove() {
  const auto deleted = cluster_.ask("DELETE", path());
  return deleted || deleted.error().is(Reason::kNotFound) ? Status() : deleted.error();
}

Status StagingClaim::swap() {
  const std::string claim = name_of(claim_), old = json::str(claim_, {"spec", "volumeName"});
  const Json pods = TRY(cluster_.list(core_path(ns_, "/pods")));
  Json patch;
  patch["metadata"]["annotations"][api::volume_data::kRestoredFrom] = id_;
  const Json filled = TRY(cluster_.ask("PATCH", path(), patch));
  const Status ended = await_deletion(path());
  const Json swapped = TRY(cluster_.ask("GET", core_path(ns_, "/persistentvolumeclaims/" + claim)));
  if (!ended || json::str(swapped, {"spec", "volumeName"}) != json::str(filled, {"spec", "volumeName"}))
    return Error(Reason::kTimeout,
                 "the server has not given claim " + claim + " its restored volume: are all servers upgraded?");
  if (api::volume_inventory::may_be_on_peers(claim_))
    options_.tell("the lost volume " + old +
                  " is retained with its copies on other nodes, which may be newer than this backup");
  if (json::str(claim_, {"status", "phase"}) == "Bound")
    options_.tell("claim " + claim +
                  " has a new volume. To delete what is left of the old one, run `kubectl patch pv " + old +
                  R"( -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'`)");
  for (const Json& pod : pods) {
    if (!uses_claim(pod, claim) || is_holder(pod) || api::is_pod_terminal(pod) || api::is_pod_deleting(pod) ||
        json::str(pod, {"spec", "nodeName"}).empty() || json::find(pod, "metadata").contains("ownerReferences"))
      continue;
    if (const Status created = recreate_pod(pod); !created)
      options_.tell("pod " + name_of(pod) + " must be created again to get the new volume: " + created.error().message);
  }
  return {};
}

Status StagingClaim::await_deletion(const std::string& object) {
  for (const MonoTime end = cluster_.clock().mono() + options_.patience;; sleep_for(milliseconds(50))) {
    TRY(cluster_.goes_on());
    if (const auto found = cluster_.ask("GET", object); !found && found.error().is(Reason::kNotFound)) return {};
    if (cluster_.clock().mono() >= end) return Error(Reason::kTimeout, object + " still exists");
  }
}

// A pod keeps its node and the volume with which it began.
Status StagingClaim::recreate_pod(const Json& pod) {
  const std::string old = core_path(ns_, "/pods/" + name_of(pod));
  (void)TRY(cluster_.ask("DELETE", old));
  TRY(await_deletion(old));
  (void)TRY(cluster_.ask("POST", core_path(ns_, "/pods"), restored(pod, ns_, ns_)));
  return {};
}

}  // namespace skerry::backup
