// Advances the MachineClaim when the Node changes, and reports the machines that it rejects.
#pragma once

#include <optional>

#include "kube/client/controller.h"
#include "node/agent/machine_claim.h"
#include "node/agent/node_core.h"

namespace skerry::agent {

class MachineClaimWatcher final : client::Reconciler {
 public:
  MachineClaimWatcher(NodeCore& core, MachineClaim& claim);

  void start();
  void stop();

 private:
  Result<client::Outcome> reconcile(const client::Key& name) override;
  void restore_status(const Json& node);

  NodeCore& core_;
  MachineClaim& claim_;
  client::Controller queue_;
  std::optional<client::OnReturn> on_return_;
};

}  // namespace skerry::agent
