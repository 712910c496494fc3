#include "node/kubelet/stats/volume_counts.h"

#include <algorithm>
#include <map>
#include <set>

#include "kube/api/pod.h"
#include "node/common/node_metrics.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

std::set<std::string> names_of_used_volumes(const Json& spec) {
  std::set<std::string> names;
  for (const char* containers : {"initContainers", "containers", "ephemeralContainers"})
    for (const Json& container : json::list_of(spec, containers))
      for (const char* uses : {"volumeMounts", "volumeDevices"})
        for (const Json& use : json::list_of(container, uses)) names.insert(json::str(use, "name"));
  return names;
}

}  // namespace

void write_volume_counts(Exposition& out, const std::vector<Json>& pods, const NodeReading& node,
                         const Lookup& lookup) {
  struct Counts {
    int desired = 0, actual = 0;
  };
  std::map<std::string, Counts> by_plugin;
  for (const Json& pod : pods) {
    if (api::is_pod_terminal(pod)) continue;
    const bool mounted = std::ranges::count(node.pods, json::str(pod, {"metadata", "uid"}), &PodReading::uid) > 0;
    const Json& spec = json::find(pod, "spec");
    const std::set<std::string> used = names_of_used_volumes(spec);
    for (const Json& volume : json::list_of(spec, "volumes")) {
      if (!used.contains(json::str(volume, "name"))) continue;
      const auto use = use_of(pod, volume, lookup);
      if (!use) continue;  // Its claim is not bound, so it has no plugin yet.
      Counts& counts = by_plugin[volume_plugin_name(use->kind)];
      ++counts.desired;
      if (mounted) ++counts.actual;
    }
  }
  for (const auto& [plugin, counts] : by_plugin) {
    const std::string name = "volume_manager_total_volumes";
    out.add(name, {{"plugin_name", plugin}, {"state", "actual_state_of_world"}}, counts.actual);
    out.add(name, {{"plugin_name", plugin}, {"state", "desired_state_of_world"}}, counts.desired);
  }
}

}  // namespace skerry::agent
