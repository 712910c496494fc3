// What those who give the node pods of its own work with. All of it outlives them.
#pragma once

#include "node/pods/pod_manager.h"
#include "node/sync/node_state.h"
#include "node/sync/tokens.h"

namespace skerry::agent {

class PodCertificates;

struct OwnParts {
  const AgentOptions& options;
  PodManager& pods;
  Mirror& mirror;
  NodeState& state;
  Outbox& outbox;
  Tokens& tokens;
  client::EventRecorder& events;
  client::Client& uplink;
  Executor& uplink_work;  // may block on the server
  PodCertificates& certificates;
};

}  // namespace skerry::agent
