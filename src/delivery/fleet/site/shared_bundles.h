// SharedBundles: copies the roots of a site's tree store to the cluster's datastore, and back on a new leader. So that
// server repairs drift and rolls back without a download, also while the hub is unreachable. Thread-safe.
//
// It does nothing on a cluster's only server.
#pragma once

#include <functional>

#include "delivery/fleet/protocol/order.h"
#include "delivery/fleet/replication/shared_trees.h"
#include "kube/client/add_on.h"
#include "kube/client/controller.h"

namespace skerry::fleet {

class SharedBundles final : client::Reconciler {
 public:
  SharedBundles(client::AddOnContext& context, tree::Store& store);

  // Fills the store if it has no roots. Call it before anything reads them.
  void restore();
  void start() { controller_.start(); }
  void stop() { controller_.stop(); }

  // Copies a downloaded bundle, and then calls `accept`, which lets the site apply it. In the other order, the next
  // leader could apply the bundle before it again.
  Status add(const Order& order, const tree::Tree& bundle, const std::function<Status()>& accept);
  // The store's roots may have changed.
  void update_soon() { controller_.enqueue("roots"); }

 private:
  Result<client::Outcome> reconcile(const client::Key& key) override;
  Result<bool> is_enabled();
  Status copy_from_cluster();
  Status put(const std::string& name, const tree::Tree& bundle, const std::string& note);

  client::Client& client_;
  tree::Store& store_;
  SharedTrees shared_;
  Mutex copying_;  // Keeps reconcile() from removing what add() has copied before the store has it.
  client::Controller controller_;
};

}  // namespace skerry::fleet
