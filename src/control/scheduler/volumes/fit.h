// Whether a pod's claims can be had on a node, and with which volumes. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "control/scheduler/framework.h"
#include "control/scheduler/volumes/copies.h"
#include "kube/api/storage.h"

namespace skerry::scheduler {

// A claim that has waited for its pod.
struct OpenClaim {
  api::storage::Claim claim;
  api::storage::Class storage_class;
  std::vector<api::storage::Volume> volumes{};  // that would do, the best first
  bool has_volume = false;                      // the only one of those is meant for it: none is to be made
  // The nodes where its driver has room for it; nothing: the driver does not tell.
  std::optional<std::vector<api::LabelSelector>> room{};
  // If its class is synchronous, the nodes that can hold a copy.
  std::optional<std::set<std::string>> capable{};
};

struct VolumeDemand {
  std::vector<api::storage::Volume> bound{};
  std::vector<OpenClaim> open{};              // in the order in which they choose
  std::map<std::string, CopyNodes> copies{};  // For each synchronous volume among all of these, by its name.
  // The nodes with free space for all new volumes of the built-in classes. They are preferred, as a size is only a
  // limit.
  std::set<std::string> with_space{};
};

struct VolumeFit {
  std::vector<std::string> reasons;                  // empty: it fits
  std::vector<const api::storage::Volume*> volumes;  // for each open claim; null: one is to be made
};
VolumeFit fit_volumes(const VolumeDemand& demand, const NodeView& node);

// Of these CSIStorageCapacities, the nodes of those that have room for the claim.
std::vector<api::LabelSelector> room_for(const api::storage::Claim& claim,
                                         const std::vector<api::ObjectPtr>& capacities);

}  // namespace skerry::scheduler
