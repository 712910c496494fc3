// NodeCore: what every other component of a node builds on. It holds the options, the executors, the node mirror, the
// node state, the event recorder and the Node's status. It is constructed before those components and outlives them.
//
// The accessors are thread-safe.
#pragma once

#include <memory>

#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/result.h"
#include "node/agent/node.h"
#include "node/common/component_list.h"
#include "node/common/options.h"
#include "node/pods/admit.h"
#include "node/runtime/runtime.h"
#include "node/sync/mirror.h"
#include "node/sync/mirror_store.h"
#include "node/sync/node_events.h"
#include "node/sync/node_state.h"

namespace skerry::agent {

class NodeCore {
 public:
  // Opens the mirror in options.data_dir. The executors accept work at once, so this also adds them to `components`,
  // which must be stopped before the core is destroyed. The mirror's watches and the status updates start with the
  // agent (agent.h). The other references must outlive the core.
  static Result<std::unique_ptr<NodeCore>> open(AgentOptions options, runtime::Runtime& runtime, client::Client& uplink,
                                                const Clock& clock, ComponentList& components);
  ~NodeCore();

  const AgentOptions& options() const { return options_; }
  const NodeRoom& allocatable() const { return allocatable_; }
  const Clock& clock() const { return clock_; }
  runtime::Runtime& runtime() { return runtime_; }
  client::Client& uplink() { return uplink_; }
  // The uplink for pod statuses and events, which a metered link may defer to its off-peak window.
  client::Client& deferrable_uplink() { return held_back_ ? *held_back_ : uplink_; }
  MirrorStore& store() { return *store_; }
  NodeState& state() { return *state_; }
  Mirror& mirror() { return *mirror_; }
  NodeEvents& events() { return *events_; }
  Node& status() { return *status_; }

  Executor& uplink_work() { return uplink_work_; }    // May block on the server.
  Executor& pod_work() { return pod_work_; }          // May block on the disk, but never on the server.
  Executor& tasks() { return tasks_; }                // Runs probes and hooks.
  Executor& pulls() { return pulls_; }                // Pulls and removes images.
  Executor& feature_work() { return feature_work_; }  // Runs the service proxy, the ingress and local changes.

 private:
  NodeCore(AgentOptions options, runtime::Runtime& runtime, client::Client& uplink, const Clock& clock);
  Status create_parts();
  void add_to(ComponentList& components);

  const AgentOptions options_;
  runtime::Runtime& runtime_;
  client::Client& uplink_;
  const Clock& clock_;
  NodeRoom allocatable_;
  Executor uplink_work_, pod_work_, tasks_, pulls_, feature_work_;
  std::unique_ptr<MirrorStore> store_;
  std::unique_ptr<NodeState> state_;
  std::unique_ptr<Mirror> mirror_;
  std::unique_ptr<client::Client> held_back_;  // Null unless statuses are deferred.
  std::unique_ptr<NodeEvents> events_;
  std::unique_ptr<Node> status_;
  bool is_running_ = false;
};

}  // namespace skerry::agent
