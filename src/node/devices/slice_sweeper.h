// SliceSweeper: deletes this node's ResourceSlices of a driver that has been away for half a minute, so that no more
// pods come for its devices. Drivers that were ever here are kept in NodeState until then. Any thread.
#pragma once

#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "lib/base/thread.h"
#include "node/sync/node_state.h"

namespace skerry::agent {

class SliceSweeper final : public client::Reconciler {
 public:
  // `executor` may wait for the uplink.
  SliceSweeper(client::Client& uplink, NodeState& state, Executor& executor, std::string node,
               milliseconds patience = seconds(30));
  void start();
  void stop() { controller_.stop(); }

  void came(const std::string& driver);
  void went(const std::string& driver);

  Result<client::Outcome> reconcile(const client::Key& driver) override;

 private:
  client::Client& uplink_;
  NodeState& state_;
  const Clock& clock_;
  const std::string node_;
  const milliseconds patience_;
  Mutex mutex_;
  std::map<std::string, MonoTime> due_;  // by driver that is away; guarded by mutex_
  client::Controller controller_;
};

}  // namespace skerry::agent
