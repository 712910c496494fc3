// MeshKey: the node's certificate in the mesh. It is made on first use, is kept in the NodeState and never expires,
// because other nodes know it by the hash in this node's Node (kube/api/mesh.h), also while they are offline.
// Thread-safe.
#pragma once

#include <atomic>
#include <string>

#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"
#include "lib/http/tls.h"
#include "node/agent/node_core.h"

namespace skerry::agent {

class MeshKey final : client::Reconciler {
 public:
  // Construct it before the mirror starts. Both must outlive it.
  MeshKey(NodeCore& core, client::Client& uplink);

  Result<http::ServerTls> get();
  // Makes the Node have its hash and say whether the proxy serves the mesh, and retries until it does. Does not block.
  void publish(bool is_serving);

 private:
  Result<client::Outcome> reconcile(const client::Key& key) override;

  NodeCore& core_;
  client::Client& uplink_;
  Guarded<http::ServerTls> key_;
  std::atomic<bool> is_in_use_{false}, is_serving_{false};
  bool has_failed_ = false;  // used by one reconcile at a time
  client::Controller controller_;
};

}  // namespace skerry::agent
