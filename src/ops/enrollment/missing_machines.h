// MissingMachines: gives a site the fault MachineMissing while its cluster lacks a machine that Git declares. Like all
// faults that the hub finds, it stops no rollout. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "delivery/fleet/hub/door.h"
#include "kube/client/add_on.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"

namespace skerry::enrollment {

class MissingMachines final : client::Reconciler {
 public:
  explicit MissingMachines(client::AddOnContext& context);
  void start() { controller_.start(); }
  void stop() { controller_.stop(); }
  void follow(const fleet::DeclarationsPtr& declarations);

  // These two need the hub's lock.
  void connected(const fleet::VisitPtr& visit);
  void publish();

 private:
  struct Entry {
    std::weak_ptr<fleet::Visit> visit{};
    std::string fault{};
    bool has_changed = false;
  };

  Result<client::Outcome> reconcile(const client::Key& name) override;

  client::Cache& sites_;
  client::Cache& machines_;
  Guarded<fleet::DeclarationsPtr> declarations_;
  Guarded<std::map<std::string, Entry>> entries_;  // by site
  client::Controller controller_;
};

}  // namespace skerry::enrollment
