// OsFollower: passes the orders on this node's Node to its OsUpdater, downloads for it, and reports its status.
//
// It has one thread, and exists only on hosts that have an update command.
#pragma once

#include <memory>
#include <string>

#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "kube/client/object_source.h"
#include "lib/base/backoff.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "ops/upgrade/os_updater.h"
#include "ops/upgrade/release.h"

namespace skerry::upgrade {

class OsFollower final : client::Reconciler {
 public:
  // The references outlive it, and `nodes` calls no handler after it is gone.
  OsFollower(const OsHost& host, std::string node, client::ObjectSource& nodes, client::Client& uplink,
             const Clock& clock, UplinkAllowance allowance);
  ~OsFollower() override { stop(); }
  void stop();

 private:
  struct Download {
    bool stopped = false;
    std::string order_id;
    std::shared_ptr<Releases> releases;  // Null if no download runs, or if it was cancelled.

    void cancel();
  };

  Result<client::Outcome> reconcile(const client::Key&) override;
  Status check_plan(const Order& order);
  Status fetch(const Order& order);
  Status claim(const Order& order, const OsStatus& status);
  Status publish(const Order& order, const Json& node);

  const OsHost host_;
  const std::string node_;
  client::ObjectSource& nodes_;
  client::Client& uplink_;
  const Clock& clock_;
  const UplinkAllowance allowance_;
  Guarded<Download> download_;

  // Only the reconciler uses these.
  OsUpdater updater_;
  Order last_order_;
  Status last_step_;
  MonoTime retry_at_{};
  Backoff retry_{seconds(1), seconds(300)};

  Executor executor_;
  client::Controller controller_;
};

}  // namespace skerry::upgrade
