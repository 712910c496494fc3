// What the parts of this folder are given of their node. All of it outlives them.
#pragma once

#include <functional>

#include "kube/client/controller.h"
#include "kube/client/server_away.h"
#include "node/common/options.h"
#include "node/sync/mirror.h"
#include "node/sync/node_state.h"
#include "node/sync/tokens.h"

namespace skerry::agent::csi {

struct Surroundings {
  const AgentOptions& options;
  Mirror& mirror;
  NodeState& state;
  Tokens& tokens;
  client::Client& uplink;
  Executor& uplink_work;
  std::function<void()> try_again;  // volumes that wait may now get further
};

// A server that is away is no failure to complain of, and is not backed off from for minutes.
inline Result<client::Outcome> outcome_of(Status told) {
  if (!told && !client::try_later(told.error())) return told.error();
  return client::Outcome{seconds(told ? 0 : 10)};
}

}  // namespace skerry::agent::csi
