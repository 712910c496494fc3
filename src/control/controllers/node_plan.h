// What is decided about nodes: conditions of a silent one, taints that follow from conditions, and when a NoExecute
// taint evicts a pod. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control/controllers/node_heartbeats.h"
#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::controllers {

// "True", "False", "Unknown"; empty if the node has never said.
std::string node_ready(const Json& node);

// The little of a Node that is asked about again and again, in its form: name, labels, autonomy, spec.unschedulable,
// taints, Ready with its last heartbeat, and the other conditions unless they are False. The functions below take
// either.
using NodeSummary = std::shared_ptr<const Json>;
Json node_summary(const Json& node);

// Conditions of a node that has fallen silent: all that the kubelet reports become Unknown. False if they are.
bool set_silent(Json& node, const std::string& now);

// Which NoExecute taints a node that is not ready gets: none while the fault may be the server's, those it has while
// that is not known.
enum class Execute { kNone, kAsIs, kAll };
// What this server thinks of a node.
struct Outlook {
  NodeHeartbeats::Verdict verdict = NodeHeartbeats::Verdict::kPresumedWell;
  bool some_ready = false;  // there are nodes that are ready and heard
};
// `ready`: as the node's condition says.
Execute execution(const Outlook& outlook, std::string_view ready);

// spec.taints as they should be; taints of others stay. Those that are set keep their timeAdded.
Json wanted_taints(const Json& node, Execute execute, const std::string& now);
// Those of them that are nobody's but the users'.
Json taints_of_others(const Json& taints);
// The NoExecute taints that count for its pods now. Ours are written and taken away a little later than they should be.
Json evicting_taints(const Json& node, const Outlook& outlook);

// How long the pod tolerates the NoExecute taints: 0: not at all, nothing: for ever.
std::optional<seconds> tolerated_for(const Json& taints, const Json& pod);
// The same, but for the silence of `node` skerry.io/autonomy counts, where there is one. Of evicting_taints().
std::optional<seconds> stays_for(const Json& taints, const Json& pod, const Json& node);
bool has_unreachable_taint(const Json& taints);

// Could another node take the pod: one that is ready, takes new pods, and is what the pod asks for? Deleting what runs
// on a node that is lost helps only then.
bool could_run_elsewhere(const Json& pod, std::string_view node, const std::vector<NodeSummary>& nodes);

}  // namespace skerry::controllers
