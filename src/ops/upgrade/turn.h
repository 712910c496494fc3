// Upgrades, OS updates and trials of settings share one turn, so that a cluster restarts one node at a time.
//
// The planner and the coordinator of settings each wait for the other's turn. Both may give one at the same moment, so
// a node checks again before it begins.
#pragma once

#include <string>
#include <vector>

#include "kube/client/client.h"
#include "lib/base/clock.h"

namespace skerry::upgrade {

inline api::Gvr node_settings_gvr() { return {"skerry.io", "v1", "nodesettings"}; }

// It has been unreachable for so long that it no longer holds up a trial of settings, nor anything else by one.
bool is_lost_node(const Json& node, WallTime now);

// Each says what the node does with its turn, or is empty.
std::string settings_turn_of(const Json& node, WallTime now);
std::string upgrade_turn_of(const Json& node, WallTime now);  // Of Skerry or of the OS.

// Says which settings from the hub have not arrived, or is empty. They may change the commands of an OS update.
Result<std::string> pending_settings(client::Client& client, const std::vector<api::ObjectPtr>& nodes);

// Fails while any node has that kind of turn.
Status check_no_turn(client::Client& client, WallTime now, decltype(settings_turn_of)* turn_of);

}  // namespace skerry::upgrade
