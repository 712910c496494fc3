#include "ops/backup/namespaces/swap_capacity.h"

#include <algorithm>
#include <map>

#include "kube/api/node_storage.h"
#include "kube/api/quantity.h"
#include "kube/api/volume_recovery.h"
#include "ops/backup/namespaces/objects.h"

namespace skerry::backup {
namespace {

// By the name of a quota's resource. The sums may exceed any integer.
using SwapDemand = std::map<std::string, double>;

double quantity_value(const Json& quantity) { return static_cast<double>(api::Quantity::from_json(quantity).value()); }

void add_quota_usage(const Json& claim_or_volume, SwapDemand& usage) {
  const Json& spec = json::find(claim_or_volume, "spec");
  const bool is_claim = spec.contains("resources");
  const Json& size =
      is_claim ? json::find(spec, {"resources", "requests", "storage"}) : json::find(spec, {"capacity", "storage"});
  for (const std::string& prefix :
       {std::string(), json::str(spec, "storageClassName") + ".storageclass.storage.k8s.io/"}) {
    usage[prefix + "requests.storage"] += quantity_value(size);
    usage[prefix + "persistentvolumeclaims"] += 1;
  }
  usage["count/persistentvolumeclaims"] += 1;
}

std::string quota_shortage(const SwapCapacity& capacity) {
  SwapDemand added, used;
  for (const Json& claim : capacity.swapped) add_quota_usage(claim, added);
  for (const Json& volume : capacity.retained) add_quota_usage(volume, used);
  for (const Json& claim : capacity.claims)
    if (!api::volume_data::is_staging_claim(claim)) add_quota_usage(claim, used);
  for (const Json& quota : capacity.quotas)
    for (const auto& [resource, amount] : added)
      if (const Json& hard = json::find(quota, {"spec", "hard", resource});
          !hard.is_null() && used[resource] + amount > quantity_value(hard))
        return "the quota " + name_of(quota) + " allows too little of " + resource +
               (capacity.retained.empty() ? "" : ", counting the volumes that earlier restores have retained");
  return "";
}

// The bytes of the backup that the claim's fresh volume puts on the node.
double restored_bytes_on(const Json& node, const Json& claim, const SwapCapacity& capacity) {
  const std::string staging = api::volume_data::staging_claim_name(json::str(claim, {"metadata", "uid"}));
  // The scheduler places a volume that replaces an unusable one. An interrupted attempt still occupies its space.
  if (api::volume_data::needs_fresh_volume(claim) || std::ranges::count(capacity.claims, staging, name_of) > 0)
    return 0;
  const std::string home = node_of_claim(claim);
  const bool has_copy =
      json::find(node, {"metadata", "annotations"})
          .contains(std::string(api::replication::kHasCopy) + json::str(claim, {"spec", "volumeName"}));
  for (const Json& volume : capacity.saved)
    if (json::str(volume, "claim") == name_of(claim) &&
        (has_copy || name_of(node) == (home.empty() ? json::str(volume, "node") : home)))
      return static_cast<double>(json::integer(volume, "bytes"));
  return 0;
}

std::string disk_shortage(const SwapCapacity& capacity) {
  // A node reports its free space when that has changed by an eighth, and by default evicts pods below 5% of its disk.
  constexpr double kFileSystemOverhead = 1.1, kCertainlyFree = 0.875, kDiskReserve = 0.06;
  for (const Json& node : capacity.nodes) {
    double bytes = 0;
    for (const Json& claim : capacity.swapped) bytes += restored_bytes_on(node, claim, capacity);
    const double reserve = kDiskReserve * quantity_value(json::find(node, {"status", "capacity", "ephemeral-storage"}));
    if (const auto free = api::node_storage::free_bytes(node);
        free && bytes > 0 && kCertainlyFree * static_cast<double>(*free) < kFileSystemOverhead * bytes + reserve)
      return "node " + name_of(node) + " has only " + std::to_string(*free >> 20) +
             "Mi free, including its reserve against evictions";
  }
  return "";
}

}  // namespace

std::string SwapCapacity::shortage() const {
  const std::string quota = quota_shortage(*this);
  return quota.empty() ? disk_shortage(*this) : quota;
}

}  // namespace skerry::backup
