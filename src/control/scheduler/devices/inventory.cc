#include "control/scheduler/devices/inventory.h"

#include <algorithm>

#include "kube/api/devices.h"
#include "kube/api/node_affinity.h"

namespace skerry::scheduler {
namespace {

std::string pool_of_slice(const Json& slice) {
  return json::str(slice, "driver") + "/" + json::str(slice, {"pool", "name"});
}

void add_device_counters(api::ResourceAmounts& to, const Json& slice, const std::string& set, const Json& holder) {
  for (const auto& [name, counter] : json::object_or_empty(json::find(holder, "counters")).items())
    to[pool_of_slice(slice) + "/" + set + "/" + name] += api::Quantity::from_json(json::find(counter, "value"));
}

bool device_reaches(const Json& reach, const Json& node) {
  const std::string name = json::str(reach, "nodeName");
  return name.empty() ? api::matches_node_selector(json::find(reach, "nodeSelector"), node)
                      : name == json::str(node, {"metadata", "name"});
}

}  // namespace

api::ResourceAmounts OfferedDevice::counters() const {
  api::ResourceAmounts all;
  for (const Json& use : json::list_of(*device, "consumesCounters"))
    add_device_counters(all, *slice, json::str(use, "counterSet"), use);
  return all;
}

void DeviceInventory::set_slice(const std::string& name, Json spec) {
  const auto unlist = [&](Index& index, const std::string& key) {
    index[key].erase(name);
    if (index[key].empty()) index.erase(key);
  };
  if (const auto old = slices_.extract(name)) {
    unlist(by_node_, json::str(old.mapped(), "nodeName"));
    unlist(by_pool_, pool_of_slice(old.mapped()));
  }
  if (spec.is_null()) return;
  by_node_[json::str(spec, "nodeName")].insert(name);
  by_pool_[pool_of_slice(spec)].insert(name);
  slices_[name] = std::move(spec);
}

void DeviceInventory::count(const Json& allocation, int change) {
  for (const Json& result : json::list_of(json::find(allocation, "devices"), "results")) {
    if (json::boolean(result, "adminAccess")) continue;
    const std::string id = api::device_id(result);
    DeviceUse& use = uses_[id];
    (result.contains("shareID") ? use.shares : use.whole) += change;
    for (const auto& [name, amount] : api::amounts_from_json(json::find(result, "consumedCapacity")))
      use.consumed[name] += change > 0 ? amount : api::Quantity() - amount;
    if (!use.any()) uses_.erase(id);
  }
}

DeviceUse DeviceInventory::use_of(const std::string& id) const {
  const auto it = uses_.find(id);
  return it == uses_.end() ? DeviceUse() : it->second;
}

// Those of the newest generation. The driver on one node may name any pool, so slices of other nodes count only where
// the pool is not complete without them.
std::vector<const Json*> DeviceInventory::current_slices(const std::string& pool, const std::string& node) const {
  const auto generation = [](const Json* slice) { return json::integer(*slice, {"pool", "generation"}); };
  std::vector<const Json*> near, far;
  for (const std::string& name : by_pool_.at(pool)) {
    const Json& slice = slices_.at(name);
    const std::string owner = json::str(slice, "nodeName");
    (owner.empty() || owner == node ? near : far).push_back(&slice);
  }
  const int64_t newest = generation(*std::ranges::max_element(near, {}, generation));
  for (auto* list : {&near, &far}) std::erase_if(*list, [&](const Json* slice) { return generation(slice) != newest; });
  if (std::ssize(near) < json::integer(*near.front(), {"pool", "resourceSliceCount"}))
    near.insert(near.end(), far.begin(), far.end());
  return near;
}

void DeviceInventory::add_pool(const std::string& pool, const Json& node, DeviceOffer& offer) const {
  const auto slices = current_slices(pool, json::str(node, {"metadata", "name"}));
  bool usable = std::ssize(slices) == json::integer(*slices.front(), {"pool", "resourceSliceCount"});
  std::set<std::string> ids;
  std::vector<OfferedDevice> in_reach;
  for (const Json* slice : slices) {
    for (const Json& set : json::list_of(*slice, "sharedCounters"))
      add_device_counters(offer.counters_left, *slice, json::str(set, "name"), set);
    for (const Json& value : json::list_of(*slice, "devices")) {
      OfferedDevice device{pool + "/" + json::str(value, "name"), slice, &value};
      usable = ids.insert(device.id).second && usable;
      if (uses_.contains(device.id))
        for (const auto& [counter, amount] : device.counters()) offer.counters_left[counter] -= amount;
      if (device_reaches(device.reach(), node)) in_reach.push_back(std::move(device));
    }
  }
  if (usable) std::ranges::move(in_reach, std::back_inserter(offer.devices));
  else offer.complete = false;
}

DeviceOffer DeviceInventory::offer_to(const Json& node) const {
  std::set<std::string> pools;
  for (const std::string& owner : {json::str(node, {"metadata", "name"}), std::string()})
    if (const auto names = by_node_.find(owner); names != by_node_.end())
      for (const std::string& name : names->second)
        if (const Json& slice = slices_.at(name); device_reaches(slice, node)) pools.insert(pool_of_slice(slice));
  DeviceOffer offer;
  for (const std::string& pool : pools) add_pool(pool, node, offer);
  // What can be used at once is better than what has to be attached first.
  std::stable_partition(offer.devices.begin(), offer.devices.end(),
                        [](auto& d) { return !d.device->contains("bindingConditions"); });
  return offer;
}

}  // namespace skerry::scheduler
