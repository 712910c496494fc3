// DeviceInventory: the devices that ResourceSlices offer, and what allocations have taken of them. A value.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "kube/api/pod.h"
#include "lib/json/json.h"

namespace skerry::scheduler {

// These two point into the inventory, and are good until it changes.
struct OfferedDevice {
  std::string id;     // "driver/pool/device"
  const Json* slice;  // its spec
  const Json* device;

  // Whichever of both says by nodeName, nodeSelector or allNodes where the device can be used.
  const Json& reach() const { return json::boolean(*slice, "perDeviceNodeSelection") ? *device : *slice; }
  // What it takes of its pool's counters while anybody has it, by "driver/pool/set/counter".
  api::ResourceAmounts counters() const;
};
struct DeviceOffer {
  std::vector<OfferedDevice> devices;  // also those that are taken; by driver, pool and slice
  api::ResourceAmounts counters_left;
  bool complete = true;  // false: a pool is left out, as it is being updated or names a device twice
};

struct DeviceUse {
  int whole = 0, shares = 0;      // how many allocations have it
  api::ResourceAmounts consumed;  // of its capacity, by the shares
  bool any() const { return whole + shares > 0; }
};

class DeviceInventory {
 public:
  void set_slice(const std::string& name, Json spec);  // null: it is gone
  // Of a claim's status.allocation, which may be null. An administrator's access takes nothing.
  void take(const Json& allocation) { count(allocation, 1); }
  void give_back(const Json& allocation) { count(allocation, -1); }

  // `node` is a Node with name and labels.
  DeviceOffer offer_to(const Json& node) const;
  DeviceUse use_of(const std::string& id) const;

 private:
  using Index = std::map<std::string, std::set<std::string>>;  // -> names of slices
  void count(const Json& allocation, int change);
  std::vector<const Json*> current_slices(const std::string& pool, const std::string& node) const;
  void add_pool(const std::string& pool, const Json& node, DeviceOffer& offer) const;

  std::map<std::string, Json> slices_;
  Index by_node_;  // "": those that are not one node's
  Index by_pool_;  // "driver/pool"
  std::map<std::string, DeviceUse> uses_;
};

}  // namespace skerry::scheduler
