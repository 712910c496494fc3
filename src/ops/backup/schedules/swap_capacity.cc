#include "ops/backup/schedules/swap_capacity.h"

#include <map>

#include "kube/api/node_storage.h"
#include "kube/api/quantity.h"
#include "kube/api/volume_recovery.h"
#include "ops/backup/namespaces/objects.h"

namespace skerry::backup {
namespace {

// By the name of a quota's resource, or of a node. The sums may exceed any integer.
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

std::string disk_shortage(const SwapCapacity& capacity) {
  constexpr double kFileSystemOverhead = 1.1;
  SwapDemand needed;
  for (const Json& claim : capacity.swapped)
    for (const Json& volume : capacity.saved) {
      // The scheduler places a volume that replaces an unusable one. An earlier attempt may still occupy its space.
      if (json::str(volume, "claim") != name_of(claim) || api::volume_data::needs_fresh_volume(claim) ||
          api::volume_data::awaits_swap(claim))
        continue;
      const std::string node = node_of_claim(claim);
      needed[node.empty() ? json::str(volume, "node") : node] +=
          kFileSystemOverhead * static_cast<double>(json::integer(volume, "bytes"));
    }
  for (const Json& node : capacity.nodes)
    if (const auto free = api::node_storage::free_bytes(node);
        free && static_cast<double>(*free) < needed[name_of(node)])
      return "node " + name_of(node) + " has only " + std::to_string(*free >> 20) + "Mi free";
  return "";
}

}  // namespace

std::string SwapCapacity::shortage() const {
  const std::string quota = quota_shortage(*this);
  return quota.empty() ? disk_shortage(*this) : quota;
}

}  // namespace skerry::backup
