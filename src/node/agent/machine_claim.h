// MachineClaim ensures that only one machine runs as a node, even if its disk has been cloned.
//
// An annotation of the Node names the boot of the machine that holds it. Any other machine, usually the same one after
// a reboot, adds a claim with a new random word, and runs its pods meanwhile. A live holder rejects the claim. If a
// claim stays unanswered, its author becomes the holder. So a machine stops only on proof that another one is running
// now, and never because of a restored datastore, a restored disk or a wrong clock.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>

#include "kube/client/controller.h"
#include "node/agent/node_core.h"

namespace skerry::agent {

class MachineClaim final : client::Reconciler {
 public:
  // `on_duplicate` runs on the uplink executor when this machine has to stop.
  MachineClaim(NodeCore& core, std::function<void()> on_duplicate);

  void start();
  void stop();

 private:
  Result<client::Outcome> reconcile(const client::Key& name) override;
  Result<client::Outcome> contend(const std::string& name);
  Status reject(const Json& node, const std::string& claim);
  Status annotate(const Json& node, Json annotations);
  void restore_status(const Json& node);

  NodeCore& core_;
  const std::function<void()> on_duplicate_;
  const std::string machine_;
  // Only reconcile() uses these three.
  std::string claim_, unanswered_;
  MonoTime unanswered_since_;
  std::atomic<bool> was_interrupted_{false};  // The holder may not have reached the server either.
  client::Controller queue_;
  std::optional<client::OnReturn> on_return_;
};

}  // namespace skerry::agent
