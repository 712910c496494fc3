#include "control/scheduler/volumes/late_binding.h"

#include <algorithm>

#include "kube/api/node_affinity.h"
#include "kube/api/replication_status.h"
#include "lib/base/strings.h"

namespace skerry::scheduler {
namespace {

Error volumes_not_bound(const std::string& why) { return Error(Reason::kConflict, "binding volumes: " + why); }

}  // namespace

bool LateBinding::prefers(const NodeInfo& node) const {
  if (!demand_.with_space.empty()) return demand_.with_space.contains(node.node->name);
  return std::ranges::any_of(demand_.copies, [&](auto& volume) { return volume.second.primary == node.node->name; });
}

Status LateBinding::reserve(const NodeInfo& node) {
  node_ = node.node;
  const VolumeFit fit = fit_volumes(demand_, *node_);
  std::erase_if(promises_, [](auto& promise) { return promise.expired(); });
  for (size_t i = 0; i < demand_.open.size(); ++i) {
    const std::string volume = fit.volumes[i] ? fit.volumes[i]->meta().name : "";
    promised_.push_back(
        std::make_shared<VolumePromise>(VolumePromise{demand_.open[i].claim.meta().uid, node_->name, volume}));
    promises_.push_back(promised_.back());
  }
  return {};
}

Result<bool> LateBinding::before_binding() {
  bool all_bound = true;
  for (size_t i = 0; i < promised_.size(); ++i) all_bound &= TRY(bind(demand_.open[i].claim.meta(), *promised_[i]));
  written_ = true;
  return all_bound;
}

Result<bool> LateBinding::bind(const api::Meta& which, const VolumePromise& promise) {
  const api::storage::Claim claim(TRY(client_.get(api::kPersistentVolumeClaims, which.ns, which.name)));
  if (claim.meta().uid != which.uid || claim.meta().deleting)
    return volumes_not_bound("persistentvolumeclaim " + in_quotes(which.name) + " is being deleted");
  if (claim.volume.empty()) {
    TRY(promise.volume.empty() ? select_node(claim) : give_volume(claim, promise.volume));
    return false;
  }
  const api::storage::Volume volume(TRY(client_.get(api::kPersistentVolumes, "", claim.volume)));
  if (!api::matches_node_selector(volume.nodes, node_->identity))
    return volumes_not_bound("pv " + in_quotes(claim.volume) + " node affinity doesn't match node " +
                             in_quotes(node_->name));
  if (volume.csi_driver == api::replication::kDriver) {
    const auto record = api::replication::record_of(volume.object->json());
    if (!record || !api::replication::nodes_with_data(*record).contains(node_->name))
      return volumes_not_bound("pv " + in_quotes(claim.volume) + " has no copy on node " + in_quotes(node_->name));
  }
  return claim.phase == "Bound";
}

Status LateBinding::give_volume(const api::storage::Claim& claim, const std::string& name) {
  const api::storage::Volume volume(TRY(client_.get(api::kPersistentVolumes, "", name)));
  if (api::storage::volumes_for(claim, {&volume, 1}).empty())
    return volumes_not_bound("pv " + in_quotes(name) + " is no longer available");
  if (volume.is_for(claim)) return {};
  if (written_) return volumes_not_bound("ClaimRef got reset for pv " + in_quotes(name));
  TRY(client_.update(api::kPersistentVolumes, "", api::storage::given_to(volume, claim)));
  return {};
}

Status LateBinding::select_node(const api::storage::Claim& claim) {
  if (claim.selected_node == node_->name) return {};
  // A provisioner takes the annotation away to ask for another node.
  if (written_ || !claim.selected_node.empty())
    return volumes_not_bound("provisioning failed for PVC " + in_quotes(claim.meta().name));
  Json value = claim.object->json();
  value["metadata"]["annotations"][api::storage::kSelectedNode] = node_->name;
  TRY(client_.update(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value)));
  return {};
}

}  // namespace skerry::scheduler
