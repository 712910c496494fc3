#include "node/volumes/storage_report.h"

#include <algorithm>
#include <cstdlib>

#include "kube/api/node_storage.h"
#include "kube/api/snapshot_inventory.h"
#include "kube/api/view.h"
#include "kube/client/server_away.h"
#include "lib/base/disk_info.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "node/replication/set_aside.h"
#include "node/volumes/directories.h"
#include "node/volumes/local_inventory.h"
#include "node/volumes/swap_records.h"

namespace skerry::agent {
namespace {

namespace node_storage = api::node_storage;

constexpr seconds kFreeSpaceInterval{60}, kStorageReportRetry{10};
constexpr std::chrono::minutes kMountFailureLifetime{10};

// Each report costs a write on the servers, and traffic on the uplink.
bool is_worth_reporting(int64_t free, int64_t reported) {
  constexpr int64_t kLeastChange = 32 << 20;
  return std::abs(free - reported) > std::max(kLeastChange, reported / 8);
}

std::string snapshot_inventory(const std::string& directory) {
  constexpr size_t kMostListed = 1000;
  std::vector<std::string> ids;
  for (const std::string& name : os::list_directory(directory).value_or(std::vector<std::string>()))
    if (const std::string path = directory + "/" + name;
        !name.ends_with(".new") && os::exists(path + "/info.json") &&
        (os::exists(path + "/files") || os::exists(path + "/disk.img")))
      ids.push_back(node_storage::printable_cause(api::volume_snapshot::inventory_id(name)));
  return ids.size() > kMostListed ? api::volume_snapshot::kTooManyToList : join(ids, ",");
}

// Null if there is none.
Result<Json> orphaned_copy_on(const Json& node, const std::string& root) {
  for (const auto& [volume, path] : TRY(replication::volumes_set_aside(root)))
    if (!json::find(node, {"metadata", "annotations"}).contains(std::string(api::replication::kHasCopy) + volume))
      return Json(node_storage::printable_cause(path));
  return Json();
}

// Only those that the node has itself. It may be null.
std::vector<api::volume_generation::SavedVolume> swapped_volumes_of(const api::ObjectPtr& node) {
  if (!node || !api::annotations_in(*node).has_key_with_prefix(api::volume_generation::kSaved)) return {};
  auto volumes = api::volume_generation::saved_on(node->json());
  std::erase_if(volumes, [](const auto& saved) { return !saved.node.empty(); });
  for (auto& saved : volumes) saved.node = node->meta().name;
  return volumes;
}

Json changed_swap_annotations(const Json& node, const SwapRecords& records) {
  const std::string prefix(api::volume_generation::kSaved);
  Json changes = Json::object();
  const auto listed = records.list();
  if (!listed) return changes;
  for (const auto& shown : api::volume_generation::saved_on(node)) changes[prefix + shown.name] = nullptr;
  for (const auto& saved : *listed) {
    const std::string key = prefix + saved.name, value = saved.text();
    if (json::str(node, {"metadata", "annotations", key}) == value) changes.erase(key);
    else changes[key] = value;
  }
  return changes;
}

}  // namespace

StorageReport::StorageReport(const AgentOptions& options, client::Client& uplink, Mirror& mirror, NodeState& state,
                             Executor& uplink_work)
    : options_(options),
      uplink_(uplink),
      mirror_(mirror),
      state_(state),
      clock_(uplink_work.clock()),
      queue_("storage-report", *this, uplink_work) {
  mirror_.source(api::kNodes).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& node) {
    if (node && (node->meta().name == options_.node_name || swapped_volumes_of(node) != swapped_volumes_of(before)))
      refresh();
  });
  mirror_.on_estrangement([this](const Estrangement& now) {
    if (now.why != Likeness::kOlderState) return;
    queue_.start();
    queue_.enqueue(options_.node_name);
  });
  mirror_.on_fresh([this](const api::Gvr& gvr) {
    if (gvr == api::kNodes) queue_.start();
  });
}

void StorageReport::cannot_mount(const std::string& volume, const std::string& cause) {
  failures_.lock()->try_emplace(volume, Failure{cause}).first->second.last = clock_.mono();
  queue_.enqueue(options_.node_name);
}

void StorageReport::has_mounted(const std::string& volume) {
  if (failures_.lock()->erase(volume) > 0) queue_.enqueue(options_.node_name);
}

Json StorageReport::changed_volume_annotations(const Json& node) {
  const LocalInventory inventory(storage_directory_of(options_), state_);
  const SwapRecords swaps(options_);
  std::vector<api::volume_generation::SavedVolume> elsewhere;
  for (const api::ObjectPtr& other : mirror_.copies(api::kNodes))
    for (const auto& saved : swapped_volumes_of(other))
      if (saved.node != options_.node_name) elsewhere.push_back(saved);
  const Status saved = swaps.save_successors(elsewhere, [&](const std::string& claim_uid) {
    return inventory.has_volume_of(claim_uid) || os::exists(synchronous_directory_of(options_) + "/pvc-" + claim_uid);
  });
  if (!saved) LOG_WARN("volumes", "cannot record that a volume was replaced: " << saved.error().message);
  Json changes = changed_swap_annotations(node, swaps);
  changes.update(inventory.changed_annotations(node));
  if (const Result<Json> orphan = orphaned_copy_on(node, synchronous_directory_of(options_));
      orphan && *orphan != json::find(node, {"metadata", "annotations", node_storage::kOrphanedCopy}))
    changes[node_storage::kOrphanedCopy] = *orphan;
  return changes;
}

Json StorageReport::changed_annotations(const Json& node) {
  Json changes = changed_volume_annotations(node);
  if (json::str(node, {"metadata", "annotations", node_storage::kReportsCopies}) != options_.runtime_version)
    changes[node_storage::kReportsCopies] = options_.runtime_version;
  const auto disk = disk_of_nearest_directory(storage_directory_of(options_));
  const auto reported = node_storage::free_bytes(node);
  if (disk && (!reported || is_worth_reporting(static_cast<int64_t>(disk->available), *reported)))
    changes[node_storage::kFree] = std::to_string(disk->available);
  if (const std::string snapshots = snapshot_inventory(snapshot_directory_of(options_));
      snapshots != json::str(node, {"metadata", "annotations", api::volume_snapshot::kInventory}))
    changes[api::volume_snapshot::kInventory] = snapshots;

  const std::string prefix(node_storage::kCannotMount);
  const node_storage::MountFailures shown = node_storage::mount_failures(node);
  auto failures = failures_.lock();
  std::erase_if(*failures,
                [&](const auto& entry) { return clock_.mono() - entry.second.last > kMountFailureLifetime; });
  for (const auto& [volume, cause] : shown)
    if (!failures->contains(volume)) changes[prefix + volume] = nullptr;
  for (const auto& [volume, failure] : *failures)
    if (!shown.contains(volume)) changes[prefix + volume] = failure.cause;
  return changes;
}

Result<client::Outcome> StorageReport::reconcile(const client::Key& node_name) {
  api::ObjectPtr node = mirror_.source(api::kNodes).get(node_name);
  // The mirror then shows annotations that the server has lost.
  if (mirror_.is_ahead_of_server()) node = TRY(uplink_.get(api::kNodes, "", node_name));
  if (!node) return client::Outcome{};
  if (const Json changes = changed_annotations(node->json()); !changes.empty()) {
    Json patch;
    patch["metadata"]["annotations"] = changes;
    const auto sent = uplink_.patch(api::kNodes, "", node_name, api::PatchType::kMerge, std::move(patch));
    if (!sent && client::try_later(sent.error())) return client::Outcome{.requeue_after = kStorageReportRetry};
    if (!sent) return sent.error();
  }
  return client::Outcome{.requeue_after = kFreeSpaceInterval};
}

}  // namespace skerry::agent
