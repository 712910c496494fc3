// SiteFaults: gives a site MachineMissing while its cluster lacks a machine that Git declares, and BackupKeyLost. Like
// all faults that the hub finds, they stop no rollout. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "delivery/fleet/hub/door.h"
#include "kube/client/add_on.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"

namespace skerry::enrollment {

class SiteFaults final : client::Reconciler {
 public:
  explicit SiteFaults(client::AddOnContext& context);
  void start() { controller_.start(); }
  void stop() { controller_.stop(); }
  void follow(const fleet::DeclarationsPtr& declarations);
  void follow_key(const std::string& id);

  // These two need the hub's lock.
  void connected(const fleet::VisitPtr& visit);
  void publish();

 private:
  struct Entry {
    std::weak_ptr<fleet::Visit> visit{};
    std::map<std::string, std::string> faults{};  // by reason
    bool has_changed = false;
  };

  Result<client::Outcome> reconcile(const client::Key& name) override;

  client::Cache& sites_;
  client::Cache& machines_;
  Guarded<fleet::DeclarationsPtr> declarations_;
  Guarded<std::string> key_id_;
  Guarded<std::map<std::string, Entry>> entries_;  // by site
  client::Controller controller_;
};

}  // namespace skerry::enrollment
