#include <algorithm>
#include <map>

#include "control/scheduler/volumes/storage_extension.h"
#include "control/scheduler/volumes/volumes.h"
#include "kube/api/autonomy.h"
#include "kube/api/corev1.h"
#include "kube/api/replication.h"

namespace skerry::scheduler {
namespace {

using IscsiTargets = std::map<std::string, bool>;  // by IQN: whether it is written to

IscsiTargets iscsi_targets(const api::ParsedObject& pod) {
  IscsiTargets targets;
  for (const auto& volume : api::corev1::Pod(*pod).spec().volumes())
    if (const auto disk = volume.iscsi()) targets[disk.iqn()] |= !disk.read_only();
  return targets;
}

bool is_claim_for_one_pod(const api::storage::Claim& claim) {
  return claim.terms.access_modes == std::vector<std::string>{"ReadWriteOncePod"};
}

bool is_claim_for_one_node(const api::storage::Claim& claim) {
  return std::ranges::none_of(claim.terms.access_modes, [](auto& mode) { return mode.ends_with("Many"); });
}

bool may_write_unheard(const Json& pod) {
  return api::is_marked_disconnected(pod) || api::promise_in(json::find(pod, "status"));
}

class VolumeRestrictions final : public StorageExtension {
 public:
  explicit VolumeRestrictions(const ExtensionParts& parts) : StorageExtension(parts) {
    pods_.add_index(api::storage::kByClaim, api::storage::claim_keys_of_pod);
  }
  std::string_view name() const override { return "VolumeRestrictions"; }

  Result<std::unique_ptr<Needs>> prepare(const PodView& pod, const api::ParsedObject& whole_pod,
                                         const Snapshot& snapshot) override {
    const auto holders = holders_of_claims(pod, snapshot, is_claim_for_one_pod);
    auto sharers = holders_of_claims(pod, snapshot, [this](auto& claim) { return is_disk_for_one_node(claim); });
    // The pod of an autonomous node may be writing, whatever the server has told it, unless the volume fences it.
    const auto is_unfenced = [this](auto& claim) { return is_claim_for_one_node(claim) && !is_synchronous(claim); };
    for (const auto& [key, place] : holders_of_claims(pod, snapshot, is_unfenced))
      if (const auto other = pods_.get(key); other && may_write_unheard(other->json())) sharers[key] = place;
    const IscsiTargets targets = iscsi_targets(whole_pod);
    if (holders.empty() && sharers.empty() && targets.empty()) return nullptr;
    return std::make_unique<NodeCheck>([this, holders, sharers, targets](const NodeInfo& node) -> const char* {
      if (!targets.empty() && shares_target(targets, node)) return "node(s) had no available disk";
      // Only preemption asks about a holder's node without the holder.
      for (const auto& [holder, place] : holders)
        if (place != node.node->name || node.pods.contains(holder))
          return "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by "
                 "another pod";
      for (const auto& [sharer, place] : sharers)
        if (place != node.node->name) return "node(s) cannot have a ReadWriteOnce volume that another node has";
      return nullptr;
    });
  }

 private:
  bool is_synchronous(const api::storage::Claim& claim) const {
    const api::ObjectPtr volume = volumes_.get(claim.volume);
    return volume && api::replication::is_synchronous(volume->json());
  }

  // Nobody attaches an iSCSI disk, and a file system that two nodes mount is lost. A claim without a volume may get
  // one.
  bool is_disk_for_one_node(const api::storage::Claim& claim) const {
    const api::ObjectPtr volume = volumes_.get(claim.volume);
    if (volume && !json::find(volume->json(), "spec").contains("iscsi")) return false;
    return is_claim_for_one_node(claim);
  }

  // The other pods that have one of its claims of that sort, and their nodes.
  std::map<std::string, std::string> holders_of_claims(
      const PodView& pod, const Snapshot& snapshot,
      const std::function<bool(const api::storage::Claim&)>& counts) const {
    std::map<std::string, std::string> holders;
    for (const std::string& key : claim_keys(pod.key)) {
      const api::ObjectPtr claim = claims_.get(key);
      if (!claim || !counts(api::storage::Claim(claim))) continue;
      for (const auto& user : pods_.by_index(api::storage::kByClaim, key)) {
        const std::string other = user->key();
        for (const NodeInfo* node : snapshot.nodes)
          if (other != pod.key && node->pods.contains(other)) holders[other] = node->node->name;
      }
    }
    return holders;
  }

  bool shares_target(const IscsiTargets& targets, const NodeInfo& node) const {
    for (const auto& [key, view] : node.pods) {
      const api::ObjectPtr other = pods_.get(view->key);
      if (!other) continue;
      for (const auto& [iqn, writes] : iscsi_targets(other))
        if (auto own = targets.find(iqn); own != targets.end() && (writes || own->second)) return true;
    }
    return false;
  }

  client::Cache& volumes_ = parts_.caches.of(api::kPersistentVolumes);
};

}  // namespace

std::unique_ptr<Extension> make_volume_restrictions(const ExtensionParts& parts) {
  return std::make_unique<VolumeRestrictions>(parts);
}

}  // namespace skerry::scheduler
