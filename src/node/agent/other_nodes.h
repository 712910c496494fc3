// OtherNodes: tells the pod network what the mirror's Nodes say, and shows the others this node's key of WireGuard.
// One call at a time.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "kube/client/client.h"
#include "kube/client/object_source.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "net/podnet/pod_network.h"
#include "net/podnet/wireguard_keys.h"
#include "node/common/options.h"

namespace skerry::agent {

// Pure. `pod_cidr` is empty while the node has no range.
network::RemoteNode as_remote_node(const Json& node);

class OtherNodes {
 public:
  OtherNodes(const AgentOptions& options, client::ObjectSource& nodes, client::Client& uplink, Executor& uplink_work)
      : options_(options), nodes_(nodes), uplink_(uplink), uplink_work_(uplink_work) {}

  // After any change of a Node or of this machine's address, and now and then. Cheap where nothing has changed.
  void tell(network::PodNetwork& network);
  // As Agent::node_has_moved(); any thread. Is that news?
  bool note_move(const std::string& node, const std::string& listed, const std::string& now);

 private:
  struct Known {
    int64_t revision = 0;
    std::string created, backend;
    network::RemoteNode node;
  };
  bool read_nodes();  // false: nothing that matters has changed
  void keep_key(const std::string& shown, bool may_show);

  const AgentOptions& options_;
  client::ObjectSource& nodes_;
  client::Client& uplink_;
  Executor& uplink_work_;
  std::map<std::string, Known> known_;                                       // by name, this node too
  network::Nodes told_;                                                      // without the others
  using Moves = std::map<std::string, std::pair<std::string, std::string>>;  // by node: listed, now
  Guarded<Moves> moves_;
  Moves told_moves_;
  std::optional<network::WireGuardKeys> keys_;
  MonoTime next_renewal_{};
  std::shared_ptr<std::atomic<bool>> showing_ = std::make_shared<std::atomic<bool>>();
};

}  // namespace skerry::agent
