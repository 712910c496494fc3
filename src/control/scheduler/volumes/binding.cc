#include <algorithm>
#include <set>

#include "control/scheduler/volumes/late_binding.h"
#include "control/scheduler/volumes/storage_extension.h"
#include "control/scheduler/volumes/volumes.h"
#include "kube/api/node_storage.h"
#include "kube/api/replication_status.h"
#include "kube/api/view.h"
#include "kube/api/volume_snapshot.h"
#include "lib/base/strings.h"

namespace skerry::scheduler {
namespace {

class VolumeBinding final : public StorageExtension {
 public:
  explicit VolumeBinding(const ExtensionParts& parts) : StorageExtension(parts) {
    volumes_.add_index(api::storage::kByClaim, api::storage::claim_of_volume);
    pods_.add_index(api::storage::kByClaim, api::storage::claim_keys_of_pod);
    nodes_.add_handler([this](auto& before, auto& after) {
      if (before && is_capable(after) && !is_capable(before)) parts_.waker.wake(*this);
      if (before && api::annotations_in(*before).has_key_with_prefix(api::node_storage::kCannotMount))
        parts_.waker.wake(*this);
    });
  }
  std::string_view name() const override { return "VolumeBinding"; }

  Result<std::unique_ptr<Needs>> prepare(const PodView& view, const api::ParsedObject&,
                                         const Snapshot& snapshot) override {
    const api::ObjectPtr pod = pods_.get(view.key);
    if (!pod) return nullptr;
    VolumeDemand demand;
    std::set<std::string> seen;
    for (const auto& used : api::storage::claims_of_pod(*pod)) {
      Claim claim = TRY(usable_claim(pod->meta(), used));
      if (seen.insert(used.name).second) TRY(add(std::move(claim), demand));
    }
    if (seen.empty()) return nullptr;
    for (const auto& volume : demand.bound) add_copies(volume, view, snapshot, demand);
    for (const OpenClaim& open : demand.open)
      for (const auto& volume : open.volumes) add_copies(volume, view, snapshot, demand);
    find_space(demand);
    // The small ones first, or they would be left with volumes that are far too large.
    std::stable_sort(demand.open.begin(), demand.open.end(),
                     [](auto& a, auto& b) { return a.claim.terms.size < b.claim.terms.size; });
    return std::make_unique<LateBinding>(parts_.client, promises_, std::move(demand));
  }

 private:
  using Claim = api::storage::Claim;
  static Error nowhere(std::string why) { return Error(Reason::kConflict, std::move(why)); }

  static bool is_capable(const api::ObjectPtr& node) { return node && api::replication::is_capable(*node); }

  void add_copies(const api::storage::Volume& volume, const PodView& pod, const Snapshot& snapshot,
                  VolumeDemand& demand) const {
    if (volume.csi_driver != api::replication::kDriver) return;
    std::set<std::string> users;
    for (const auto& user : pods_.by_index(api::storage::kByClaim, volume.claim))
      for (const std::string key = user->key(); const NodeInfo* node : snapshot.nodes)
        if (key != pod.key && node->pods.contains(key)) users.insert(node->node->name);
    auto record = api::replication::record_of(volume.object->json());
    for (size_t i = 0; record && i < record->copies.size(); ++i)
      if (const api::ObjectPtr node = nodes_.get(record->copies[i].node))
        api::node_storage::show_mount_failure(*record, volume.meta().name, node->meta().name,
                                              api::node_storage::mount_failures(node->json()));
    demand.copies[volume.meta().name] = record ? copy_nodes(*record, users) : CopyNodes();
  }

  void find_space(VolumeDemand& demand) const {
    double bytes = 0;  // The sum of the requests may exceed any integer.
    for (const OpenClaim& open : demand.open)
      if (open.volumes.empty() && api::volume_snapshot::is_built_in(open.storage_class.provisioner))
        bytes += static_cast<double>(open.claim.terms.size.value());
    if (bytes == 0) return;
    const std::vector<api::ObjectPtr> nodes = nodes_.all();
    for (const api::ObjectPtr& node : nodes)
      if (const auto free = api::node_storage::free_bytes(*node); !free || static_cast<double>(*free) >= bytes)
        demand.with_space.insert(node->meta().name);
    if (demand.with_space.size() == nodes.size()) demand.with_space.clear();
  }

  Result<Claim> usable_claim(const api::Meta& pod, const api::storage::PodClaim& used) const {
    const std::string it = "persistentvolumeclaim " + in_quotes(used.name);
    const api::ObjectPtr object = claims_.get(api::make_key(pod.ns, used.name));
    if (!object)
      return nowhere(used.ephemeral ? "waiting for ephemeral volume controller to create the " + it
                                    : it + " not found");
    Claim claim(object);
    if (claim.phase == "Lost")
      return nowhere(it + " bound to non-existent persistentvolume " + in_quotes(claim.volume));
    if (claim.meta().deleting) return nowhere(it + " is being deleted");
    if (auto why = api::storage::not_made_for(pod, claim.meta()); used.ephemeral && !why.empty()) return nowhere(why);
    return claim;
  }

  Status add(Claim claim, VolumeDemand& demand) const {
    if (claim.completed && !claim.volume.empty()) {
      const api::ObjectPtr volume = volumes_.get(claim.volume);
      if (!volume) return nowhere("persistentvolume " + in_quotes(claim.volume) + " not found");
      demand.bound.emplace_back(volume);
      return {};
    }
    const api::ObjectPtr of_class = classes_.get(claim.terms.storage_class);
    if (!of_class || !api::storage::Class(*of_class).waits_for_pod || !claim.volume.empty())
      return nowhere("pod has unbound immediate PersistentVolumeClaims");
    OpenClaim open{std::move(claim), api::storage::Class(*of_class)};
    find_volumes(open);
    keep_promises(open);
    // The snapshot controller selects the node that has the source, which only then is known.
    if (!open.has_volume && open.claim.selected_node.empty() &&
        api::volume_snapshot::is_built_in(open.storage_class.provisioner) &&
        api::volume_snapshot::data_source_of(open.claim.object->json()).is_snapshot_or_claim())
      return nowhere("persistentvolumeclaim " + in_quotes(open.claim.meta().name) + " waits for its data source");
    if (auto driver = drivers_.get(open.storage_class.provisioner);
        driver && json::boolean(driver->json(), {"spec", "storageCapacity"}))
      open.room = room_for(open.claim, capacities_.all());
    if (open.storage_class.provisioner == api::replication::kDriver) {
      open.capable.emplace();
      for (const api::ObjectPtr& node : nodes_.all())
        if (is_capable(node)) open.capable->insert(node->meta().name);
    }
    demand.open.push_back(std::move(open));
    return {};
  }

  void find_volumes(OpenClaim& open) const {
    std::vector<api::storage::Volume> all;
    for (const std::string& owner : {std::string(api::storage::kFree), open.claim.key})
      for (auto& volume : volumes_.by_index(api::storage::kByClaim, owner)) all.emplace_back(volume);
    for (const auto* volume : api::storage::volumes_for(open.claim, all)) open.volumes.push_back(*volume);
    open.has_volume = !open.volumes.empty() && open.volumes[0].is_for(open.claim);
  }

  void keep_promises(OpenClaim& open) const {
    for (const auto& made : promises_) {
      const auto promise = made.lock();
      if (!promise || open.has_volume) continue;
      const bool own = promise->claim_uid == open.claim.meta().uid;
      std::erase_if(open.volumes, [&](auto& volume) { return (volume.meta().name == promise->volume) != own; });
      if (own && promise->volume.empty()) open.claim.selected_node = promise->node;
      else if (own) open.has_volume = true;
    }
  }

  client::Cache& volumes_ = follow(api::kPersistentVolumes);
  client::Cache& classes_ = follow(api::storage::kClasses);
  client::Cache& drivers_ = follow(api::storage::kCsiDrivers);
  client::Cache& capacities_ = follow(api::storage::kCsiCapacities);
  client::Cache& nodes_ = parts_.caches.of(api::kNodes);
  VolumePromises promises_;
};

}  // namespace

std::unique_ptr<Extension> make_volume_binding(const ExtensionParts& parts) {
  return std::make_unique<VolumeBinding>(parts);
}

}  // namespace skerry::scheduler
