// NodeConfig: what `skerry server` or `skerry agent` passes to its node, and the settings that follow from it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "node/common/options.h"
#include "node/join/join.h"
#include "node/networking/settings.h"
#include "ops/local_api/local_api.h"

namespace skerry::app {

// The functions give access to the uplink beyond client::Client. They must be thread-safe.
struct NodeConfig {
  std::string name;
  std::string ip;         // One address, or one of each IP family, joined by a comma.
  NodeIdentity identity;  // The node's certificates and the cluster's settings.
  // Returns whether the server is reachable. Required.
  std::function<Uplink()> uplink_state = nullptr;
  // Receives the URLs of an HA cluster's servers: from the mirror before its first request, and after each change. The
  // list is empty if there is only one server. It must not block. Required.
  std::function<void(const std::vector<std::string>&)> servers = nullptr;
  // The node reports to it. A server reads it for an address that its API shares with the ingress.
  std::shared_ptr<balancer::NodeFitness> fitness = std::make_shared<balancer::NodeFitness>();

  // The rest is set only on an agent, whose server is in another process.
  bool far_from_server = false;
  std::function<std::string()> server_in_use = nullptr;  // Returns the server's URL.
  std::function<Result<milliseconds>()> beat = nullptr;  // See RemoteClient::beat().
  std::function<uint64_t()> wire_bytes = nullptr;        // See RemoteClient::wire_bytes().
  std::function<void()> on_duplicate = nullptr;          // If it is set, the node has a MachineClaim.
  std::function<bool()> is_outranked = [] { return false; }, is_impaired = [] { return false; };
};

// Also creates the default directory for static pods.
Result<agent::AgentOptions> node_agent_options(const Options& options, const Layout& layout, const NodeConfig& config,
                                               const Clock& clock);
agent::NetworkSettings node_network_settings(const Options& options, const Layout& layout, const NodeConfig& config);

}  // namespace skerry::app
