// Both ends of what goes through a node's tunnel: an endpoint on the node that says its name and then repeats what it
// hears, and a caller in the server who knows what to expect.
#pragma once

#include <string>

#include "kube/client/remote_client.h"
#include "kube/client/server_away.h"
#include "kube/tunnel/agent_end.h"
#include "kube/tunnel/server_end.h"

namespace skerry::sim {

// As app/node/node_tunnel.h, with that endpoint. Made in the node's process.
class NodeTunnel {
 public:
  NodeTunnel(const std::string& name, client::RemoteClient& uplink);

 private:
  tunnel::AgentEnd end_;
  client::OnReturn on_return_;
};

// In the server's process: whether `size` bytes went there and back. A call may end anywhere, but fails the seed if
// another node answers, or a byte is lost, changed or doubled before that.
bool call_through(const tunnel::ServerEnd& tunnels, const std::string& node, size_t size);

}  // namespace skerry::sim
