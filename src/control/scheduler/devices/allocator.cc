#include "control/scheduler/devices/allocator.h"

#include <algorithm>

#include "control/scheduler/devices/properties.h"
#include "kube/api/devices.h"
#include "kube/api/toleration.h"

namespace skerry::scheduler {
namespace {

class DeviceSearch {
 public:
  DeviceSearch(const std::vector<DeviceDemand>& demands, const DeviceInventory& inventory, const Json& node,
               uint64_t& steps)
      : demands_(demands), offer_(inventory.offer_to(node)), steps_(steps) {
    for (const OfferedDevice& offered : offer_.devices)
      devices_.push_back({offered, inventory.use_of(offered.id), offered.counters(),
                          json::boolean(*offered.device, "allowMultipleAllocations")});
    for (size_t claim = 0; claim < demands.size(); ++claim)
      for (const auto& wishes : demands[claim].requests) requests_.push_back({claim, wishes});
  }

  Result<DeviceChoice> run() {
    if (each_could_be_served() && serve(0)) {
      DeviceChoice choice;
      for (const Candidate* c : picked_) choice.push_back({c->claim, &c->wish, c->device.offered, c->consumed});
      return choice;
    }
    if (steps_ == 0) return Error(Reason::kTimeout, "timed out trying to allocate devices");
    return error_.value_or(Error(Reason::kConflict, "cannot allocate all claims"));
  }

 private:
  static constexpr uint64_t kStepsOfLook = 10;  // at one device, or one of its properties

  struct Request {
    size_t claim;
    const std::vector<DeviceWish>& wishes;
  };
  struct Device {
    const OfferedDevice& offered;
    DeviceUse use;  // with what is picked
    api::ResourceAmounts counters;
    bool shared;
  };
  // A device that would serve a wish.
  struct Candidate {
    size_t claim;
    const DeviceWish& wish;
    Device& device;
    api::ResourceAmounts consumed;
    std::vector<const Json*> attributes{};  // for each constraint of the claim; null: it is not about this wish
  };
  using Candidates = std::vector<Candidate>;

  // False: the search is over.
  bool spend(uint64_t looks) {
    steps_ -= std::min(steps_, looks * kStepsOfLook);
    return steps_ > 0 && !error_;
  }

  bool selects(const DeviceWish& wish, const OfferedDevice& device) {
    const std::string driver = json::str(*device.slice, "driver");
    return std::ranges::all_of(wish.selectors, [&](const DeviceWish::Selector& selector) {
      const auto selected = api::selects_device(selector.program, driver, *device.device, steps_);
      if (!selected)
        error_ = Error(Reason::kInvalid, selector.origin + ": CEL runtime error: " + selected.error().message);
      return spend(1) && *selected;
    });
  }

  // None where they do not suffice.
  Candidates find_candidates(size_t claim, const DeviceWish& wish) {
    if (wish.all && !offer_.complete) return {};
    Candidates found;
    for (Device& device : devices_) {
      const Json& taints = json::find(*device.offered.device, "taints");
      const auto& constraints = demands_[claim].constraints;
      if (!spend(5 + constraints.size() + wish.capacity.size() + taints.size() * wish.tolerations.size())) return {};
      if (!selects(wish, device.offered)) continue;
      auto consumed = capacity_taken(device.offered, wish.capacity);
      if (!consumed) continue;
      Candidate candidate{claim, wish, device, std::move(*consumed)};
      bool usable =
          is_free(candidate) && !api::untolerated_taint(taints, wish.tolerations, {"NoSchedule", "NoExecute"});
      for (const DeviceConstraint& constraint : constraints) {
        const bool applies = api::names_request(constraint.requests, wish.name);
        candidate.attributes.push_back(applies ? &attribute_of(device.offered, constraint.attribute) : nullptr);
        usable = usable && !(applies && candidate.attributes.back()->is_null());
      }
      if (usable) found.push_back(std::move(candidate));
      else if (wish.all) return {};
    }
    if (!wish.all && std::ssize(found) < wish.count) found.clear();
    return found;
  }

  // Before anything is picked. What is hopeless by itself is not tried with every choice for the others.
  bool each_could_be_served() {
    return std::ranges::all_of(requests_, [&](const Request& request) {
      bool some = false;
      for (const DeviceWish& wish : request.wishes)
        some = !(candidates_[&wish] = find_candidates(request.claim, wish)).empty() || some;
      return some && spend(1);
    });
  }

  bool is_free(const Candidate& c) {
    const Device& device = c.device;
    if (c.wish.admin) return true;
    if (device.shared ? device.use.whole > 0 : device.use.any()) return false;
    spend(c.consumed.size() + device.counters.size());
    const auto is_left = [&](const auto& counter) { return counter.second <= offer_.counters_left[counter.first]; };
    return has_capacity_for(device.offered, device.use.consumed, c.consumed) &&
           (device.use.any() || std::ranges::all_of(device.counters, is_left));
  }

  // With those that are picked for the same claim, which are the last.
  bool goes_with_others(const Candidate& c) {
    size_t others = 0;
    for (auto it = picked_.rbegin(); it != picked_.rend() && (*it)->claim == c.claim; ++it, ++others) {
      const Candidate& other = **it;
      if (&other.device == &c.device && !c.device.shared) return false;
      spend(c.attributes.size());
      for (size_t i = 0; i < c.attributes.size(); ++i)
        if (c.attributes[i] != nullptr && other.attributes[i] != nullptr &&
            (*c.attributes[i] == *other.attributes[i]) == demands_[c.claim].constraints[i].distinct)
          return false;
    }
    return others < kMostDevicesOfClaim && picked_.size() < kMostDevicesOfPod;
  }

  void count(const Candidate& c, int change) {
    if (c.wish.admin) return;
    const auto with_sign = [&](const api::Quantity& amount) { return change > 0 ? amount : api::Quantity() - amount; };
    DeviceUse& use = c.device.use;
    const bool was_used = use.any();
    (c.device.shared ? use.shares : use.whole) += change;
    for (const auto& [name, amount] : c.consumed) use.consumed[name] += with_sign(amount);
    if (was_used != use.any())
      for (const auto& [name, amount] : c.device.counters) offer_.counters_left[name] -= with_sign(amount);
  }

  // This request and all behind it.
  bool serve(size_t request) {
    if (request == requests_.size()) return true;
    return std::ranges::any_of(requests_[request].wishes, [&](const DeviceWish& wish) {
      const Candidates& all = candidates_.at(&wish);
      return !all.empty() && pick(request, all, wish.all ? all.size() : static_cast<size_t>(wish.count));
    });
  }

  // Only in their order: the same devices in another would fail again.
  bool pick(size_t request, std::span<const Candidate> from, size_t missing) {
    if (missing == 0) return serve(request + 1);
    for (; from.size() >= missing && spend(1); from = from.subspan(1)) {
      const Candidate& candidate = from.front();
      if (!is_free(candidate) || !goes_with_others(candidate)) continue;
      picked_.push_back(&candidate);
      count(candidate, 1);
      if (pick(request, from.subspan(1), missing - 1)) return true;
      count(candidate, -1);
      picked_.pop_back();
    }
    return false;
  }

  const std::vector<DeviceDemand>& demands_;
  DeviceOffer offer_;
  uint64_t& steps_;
  std::vector<Device> devices_;
  std::vector<Request> requests_;
  std::map<const DeviceWish*, Candidates> candidates_;
  std::vector<const Candidate*> picked_;
  std::optional<Error> error_;
};

Json allocation_result(const ChosenDevice& chosen, Random& random) {
  const Json &device = *chosen.device.device, &slice = *chosen.device.slice;
  Json result = {{"request", chosen.wish->name},
                 {"driver", json::str(slice, "driver")},
                 {"pool", json::str(slice, {"pool", "name"})},
                 {"device", json::str(device, "name")}};
  if (chosen.wish->admin) result["adminAccess"] = true;
  if (!chosen.wish->tolerations.empty()) result["tolerations"] = chosen.wish->tolerations;
  for (const char* key : {"bindingConditions", "bindingFailureConditions"})
    if (device.contains(key)) result[key] = device[key];
  if (json::boolean(device, "allowMultipleAllocations")) result["shareID"] = random.uuid();
  for (const auto& [name, amount] : chosen.consumed) result["consumedCapacity"][name] = amount.to_string();
  return result;
}

// The NodeSelectorTerm for where all of them can be used; null: everywhere.
Json common_reach(const std::vector<const ChosenDevice*>& devices, const std::string& node) {
  Json common;
  for (const ChosenDevice* chosen : devices) {
    const Json& reach = chosen->device.reach();
    if (!json::str(reach, "nodeName").empty() || json::boolean(*chosen->device.device, "bindsToNode")) {
      const Json by_name = {{"key", "metadata.name"}, {"operator", "In"}, {"values", Json::array({node})}};
      return {{"matchFields", Json::array({by_name})}};
    }
    for (const Json& term : json::list_of(json::find(reach, "nodeSelector"), "nodeSelectorTerms"))  // one at most
      for (const char* kind : {"matchExpressions", "matchFields"})
        for (const Json& requirement : json::list_of(term, kind))
          if (Json& all = common[kind]; std::find(all.begin(), all.end(), requirement) == all.end())
            all.push_back(requirement);
  }
  return common;
}

// That of the classes first: drivers let later entries win.
Json allocation_config(const DeviceDemand& demand, const std::vector<const ChosenDevice*>& devices) {
  std::vector<const DeviceWish*> wishes;
  for (const ChosenDevice* chosen : devices)
    if (wishes.empty() || wishes.back() != chosen->wish) wishes.push_back(chosen->wish);
  std::map<Json, std::vector<std::string>> requests_by_config;
  for (const DeviceWish* wish : wishes) requests_by_config[wish->class_config].push_back(wish->name);
  Json config;
  for (const auto& [entries, requests] : requests_by_config)
    for (Json entry : json::array_or_empty(entries)) {
      entry["source"] = "FromClass";
      entry["requests"] = requests;
      config.push_back(std::move(entry));
    }
  for (Json entry : json::array_or_empty(demand.config)) {
    const auto names = json::strings(json::find(entry, "requests"));
    entry["source"] = "FromClaim";
    if (names.empty() || std::ranges::any_of(wishes, [&](auto* wish) { return api::names_request(names, wish->name); }))
      config.push_back(std::move(entry));
  }
  return config;
}

}  // namespace

Result<DeviceChoice> allocate_devices(const std::vector<DeviceDemand>& demands, const DeviceInventory& inventory,
                                      const Json& node, uint64_t& steps_left) {
  uint64_t steps = std::min(steps_left, kDeviceStepsOnNode);
  steps_left -= steps;
  auto choice = DeviceSearch(demands, inventory, node, steps).run();
  steps_left += steps;
  return choice;
}

Json allocation_of(const std::vector<DeviceDemand>& demands, size_t claim, const DeviceChoice& choice,
                   const std::string& node, Random& random) {
  std::vector<const ChosenDevice*> devices;
  for (const ChosenDevice& chosen : choice)
    if (chosen.claim == claim) devices.push_back(&chosen);
  Json allocation = {{"devices", Json::object()}};
  for (const ChosenDevice* chosen : devices)
    allocation["devices"]["results"].push_back(allocation_result(*chosen, random));
  if (Json config = allocation_config(demands[claim], devices); !config.is_null())
    allocation["devices"]["config"] = std::move(config);
  if (Json term = common_reach(devices, node); !term.is_null())
    allocation["nodeSelector"]["nodeSelectorTerms"].push_back(std::move(term));
  return allocation;
}

}  // namespace skerry::scheduler
