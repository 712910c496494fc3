// Follower: a node does what the cluster's UpgradePlan orders it (orders.h), and says how far it has come.
//
// Threads: one, from the first order on.
#pragma once

#include <memory>
#include <string>

#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "kube/client/object_source.h"
#include "lib/base/backoff.h"
#include "lib/base/thread.h"
#include "ops/upgrade/lazy_controller.h"
#include "ops/upgrade/machine.h"
#include "ops/upgrade/orders.h"
#include "ops/upgrade/release.h"

namespace skerry::upgrade {

class Follower final : client::Reconciler {
 public:
  // References outlive it, and `nodes` calls no handler after it is gone.
  Follower(Machine machine, std::string node, client::ObjectSource& nodes, client::Client& uplink, const Clock& clock,
           UplinkAllowance allowance);
  ~Follower() override { stop(); }
  void stop();

 private:
  Result<client::Outcome> reconcile(const client::Key&) override;
  Status obey(const Order& order, const Json& node);
  Status fetch(const Order& order);
  Status tell(const Report& report, const Json& node);

  const Machine machine_;
  const std::string node_;
  client::ObjectSource& nodes_;
  client::Client& uplink_;
  const Clock& clock_;
  const UplinkAllowance allowance_;

  // The reconciler's own.
  std::string fetched_, told_fetching_;  // ids
  MonoTime not_before_{};
  Backoff retry_{seconds(5), seconds(600)};

  Mutex mutex_;  // guards the next two
  bool stopped_ = false;
  std::shared_ptr<Releases> releases_;  // while it fetches

  LazyController controller_{"upgrade", *this, clock_};
};

}  // namespace skerry::upgrade
