#include "control/scheduler/plugins.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::scheduler {

std::span<const Plugin> plugins() {
  static constexpr Plugin kAll[] = {
      {"NodeUnschedulable", cordon_filter, nullptr, 0},
      {"TaintToleration", taint_filter, taint_scores, 3},
      {"NodeAffinity", node_affinity_filter, node_affinity_scores, 2},
      {"NodePorts", port_filter, nullptr, 0},
      {"NodeResourcesFit", resource_filter, resource_scores, 1},
      {"PodTopologySpread", spread_filter, spread_scores, 2},
      {"InterPodAffinity", company_filter, company_scores, 2},
      {"NodeResourcesBalancedAllocation", nullptr, balance_scores, 1},
      {"ImageLocality", nullptr, image_scores, 1},
  };
  return kAll;
}

std::string none_available(size_t nodes, const std::string& why) {
  return "0/" + std::to_string(nodes) + " nodes are available: " + why + ".";
}

std::string none_available(size_t nodes, const Objections& objections) {
  std::vector<std::string> parts;
  for (auto& [reason, count] : objections) parts.push_back(std::to_string(count) + " " + reason);
  std::sort(parts.begin(), parts.end());
  return none_available(nodes, join(parts, ", "));
}

}  // namespace skerry::scheduler
