// NodeTunnel: an agent's end of its tunnel (src/kube/tunnel), on the connection that it has to the server anyway.
#pragma once

#include <memory>

#include "app/node/node.h"
#include "kube/client/remote_client.h"
#include "kube/client/server_away.h"
#include "kube/tunnel/agent_end.h"

namespace skerry::app {

class NodeTunnel {
 public:
  // Both outlive it.
  NodeTunnel(client::RemoteClient& uplink, NodeProcess& node);
  Status start() { return end_.start(); }

 private:
  tunnel::AgentEnd end_;
  client::OnReturn on_return_;
};

}  // namespace skerry::app
