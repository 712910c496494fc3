#include "control/scheduler/volumes/fit.h"

#include <algorithm>

#include "kube/api/node_affinity.h"

namespace skerry::scheduler {
namespace {

// Volumes older than node affinity say by labels where they lie: "a__b" is either zone.
bool in_zone_of(const api::storage::Volume& volume, const NodeView& node) {
  const auto place = [](const api::Labels& labels, const std::string& level) {
    const std::string* value = api::find_label(labels, "topology.kubernetes.io/" + level);
    return value ? value : api::find_label(labels, "failure-domain.beta.kubernetes.io/" + level);
  };
  for (const char* level : {"zone", "region"}) {
    const std::string* allowed = place(volume.meta().labels, level);
    if (!allowed) continue;
    const std::string* here = place(node.labels, level);
    if (!here || ("__" + *allowed + "__").find("__" + *here + "__") == std::string::npos)
      return !place(node.labels, "zone") && !place(node.labels, "region");  // a cluster without zones
  }
  return true;
}

bool in_allowed_topology(const Json& terms, const NodeView& node) {
  const auto holds = [&](const Json& expression) {
    const std::string* value = api::find_label(node.labels, json::str(expression, "key"));
    const Json& values = json::list_of(expression, "values");
    return value && std::find(values.begin(), values.end(), Json(*value)) != values.end();
  };
  return terms.empty() || std::any_of(terms.begin(), terms.end(), [&](const Json& term) {
           const Json& all = json::list_of(term, "matchLabelExpressions");
           return !all.empty() && std::all_of(all.begin(), all.end(), holds);
         });
}

bool can_be_made_on(const OpenClaim& open, const NodeView& node) {
  return !open.has_volume && open.storage_class.provisioner != "kubernetes.io/no-provisioner" &&
         (open.claim.selected_node.empty() || open.claim.selected_node == node.name) &&
         in_allowed_topology(open.storage_class.topologies, node);
}

bool driver_has_room(const OpenClaim& open, const NodeView& node) {
  return !open.room ||
         std::any_of(open.room->begin(), open.room->end(), [&](auto& nodes) { return nodes.matches(node.labels); });
}

const char* lacks_copy(const VolumeDemand& demand, const api::storage::Volume& volume, const NodeView& node) {
  const auto it = demand.copies.find(volume.meta().name);
  return it == demand.copies.end() ? nullptr : copy_refusal(it->second, node.name);
}

const api::storage::Volume* best_volume_on(const VolumeDemand& demand, const OpenClaim& open, const NodeView& node,
                                           const VolumeFit& so_far) {
  if (!open.has_volume && !open.claim.selected_node.empty()) return nullptr;  // one is being made
  for (const auto& volume : open.volumes) {
    const auto is_it = [&](auto* other) { return other && other->meta().name == volume.meta().name; };
    if (api::matches_node_selector(volume.nodes, node.identity) && in_zone_of(volume, node) &&
        lacks_copy(demand, volume, node) == nullptr &&
        std::none_of(so_far.volumes.begin(), so_far.volumes.end(), is_it))
      return &volume;
  }
  return nullptr;
}

}  // namespace

VolumeFit fit_volumes(const VolumeDemand& demand, const NodeView& node) {
  VolumeFit fit;
  const auto refuse = [&](const char* why) {
    if (std::find(fit.reasons.begin(), fit.reasons.end(), why) == fit.reasons.end()) fit.reasons.push_back(why);
  };
  for (const auto& volume : demand.bound) {
    if (!api::matches_node_selector(volume.nodes, node.identity))
      refuse("node(s) didn't match PersistentVolume's node affinity");
    else if (!in_zone_of(volume, node)) refuse("node(s) had no available volume zone");
    else if (const char* why = lacks_copy(demand, volume, node)) refuse(why);
  }
  for (const OpenClaim& open : demand.open) {
    fit.volumes.push_back(best_volume_on(demand, open, node, fit));
    if (fit.volumes.back()) continue;
    if (!can_be_made_on(open, node)) refuse("node(s) didn't find available persistent volumes to bind");
    else if (!driver_has_room(open, node)) refuse("node(s) did not have enough free storage");
    else if (open.capable && !open.capable->contains(node.name)) refuse("node(s) cannot hold synchronous volumes");
  }
  return fit;
}

std::vector<api::LabelSelector> room_for(const api::storage::Claim& claim,
                                         const std::vector<api::ObjectPtr>& capacities) {
  std::vector<api::LabelSelector> room;
  for (const auto& object : capacities) {
    const Json capacity = object->json();
    const Json& largest =
        json::find(capacity, capacity.contains("maximumVolumeSize") ? "maximumVolumeSize" : "capacity");
    if (json::str(capacity, "storageClassName") != claim.terms.storage_class ||
        api::Quantity::from_json(largest) < claim.terms.size)
      continue;
    if (auto nodes = api::LabelSelector::from_json(json::find(capacity, "nodeTopology")))
      room.push_back(std::move(*nodes));
  }
  return room;
}

}  // namespace skerry::scheduler
