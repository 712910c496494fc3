// Which node of a site gets new settings next. Pure.
#pragma once

#include <string>
#include <vector>

#include "kube/api/node_settings.h"

namespace skerry::node_settings {

// The settings of a node in the spec of a NodeSettings.
Json settings_of_node(const Json& spec, const std::string& node);

struct PlannedNode {
  std::string name{};
  bool is_server = false, is_reachable = false;
  bool is_ready = false;    // Settings may be why it is not, so it still gets orders.
  bool is_lost = false;     // It has been unreachable for so long that others no longer wait for its trial.
  bool is_current = false;  // Its last order has what it should have, or it needs none.
  api::node_settings::Progress progress{};
  std::string other_turn{};  // An upgrade or an OS update for which it has the turn.

  bool is_done() const { return is_current && (progress.id.empty() || progress.state == api::node_settings::kDone); }
};

struct Step {
  enum class Action { kNone, kOrder, kKeep };

  std::string state{}, message{};  // Complete, Progressing or Stopped
  Action action = Action::kNone;
  std::string node{};
};

// `servers` includes those without a node.
Step next_step(std::vector<PlannedNode> nodes, bool reaches_hub, int64_t servers);

}  // namespace skerry::node_settings
