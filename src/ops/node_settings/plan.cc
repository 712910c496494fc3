#include "ops/node_settings/plan.h"

#include <algorithm>

namespace skerry::node_settings {
namespace {

namespace state = api::node_settings;

// A node that new settings have cut off is unreachable too, so it keeps its turn for a while.
bool is_changing(const PlannedNode& node) {
  if (node.progress.state.empty()) return !node.progress.id.empty() && node.is_reachable && node.is_current;
  return !node.is_lost && node.progress.state != state::kDone && node.progress.state != state::kFailed;
}

Step progressing(const std::string& message) { return {"Progressing", message}; }

}  // namespace

Json settings_of_node(const Json& spec, const std::string& node) {
  const Json& own = json::find(spec, {"nodes", node});
  return json::object_or_empty(own.is_null() ? json::find(spec, "settings") : own);
}

Step next_step(std::vector<PlannedNode> nodes, bool reaches_hub, int64_t servers) {
  std::stable_partition(nodes.begin(), nodes.end(), [](const PlannedNode& node) { return node.is_server; });
  for (const PlannedNode& node : nodes)
    if (reaches_hub && node.is_ready && node.progress.state == state::kPassed && !node.progress.may_keep)
      return {"Progressing", node.name + " is trying the settings", Step::Action::kKeep, node.name};
  for (const PlannedNode& node : nodes)
    if (is_changing(node))
      return progressing(node.name +
                         (node.progress.state.empty() ? " has not answered yet" : " is trying the settings"));
  for (const PlannedNode& node : nodes)
    if (node.is_current && node.progress.state == state::kFailed)
      return {"Stopped", node.name + ": " + node.progress.message};
  if (nodes.empty() || !nodes.front().is_server)
    return progressing("no server has a node, which it needs to receive settings");

  // A restart while another server is down could cost the quorum.
  const bool lacks_server =
      std::ranges::any_of(nodes, [](const PlannedNode& node) { return node.is_server && !node.is_reachable; });
  for (const PlannedNode& node : nodes) {
    if (node.is_current || !node.is_reachable || (node.is_server && lacks_server)) continue;
    if (!reaches_hub) return progressing("waiting for the hub, against which new settings are tested");
    for (const PlannedNode& other : nodes)
      if (!other.other_turn.empty()) return progressing("waiting, because " + other.other_turn);
    return {"Progressing", node.name + " has not answered yet", Step::Action::kOrder, node.name};
  }
  if (!std::ranges::all_of(nodes, &PlannedNode::is_done))
    return progressing("waiting until " + std::ranges::find(nodes, false, &PlannedNode::is_reachable)->name +
                       " is reachable");
  if (std::ranges::count(nodes, true, &PlannedNode::is_server) < servers)
    return progressing("a server has no node, which it needs to receive settings");
  return {"Complete", "all nodes have their settings"};
}

}  // namespace skerry::node_settings
