// SiteFaults: gives a site MachineMissing while its cluster lacks a machine that Git declares, and BackupKeyLost. Like
// all faults that the hub finds, they stop no rollout. It also records what it sees of running sites in their Sites
// and Machines. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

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

  // `id` is that of the passphrase from the hub which the site's current connection has reported.
  void follow_passphrase(const std::string& site, const std::string& id);

  // These two need the hub's lock.
  void connected(const fleet::VisitPtr& visit);
  void publish();

 private:
  struct Entry {
    std::weak_ptr<fleet::Visit> visit{};
    std::map<std::string, std::string> faults{};  // by reason
    bool has_changed = false;
    std::string passphrase_id{};
    std::pair<std::string, std::string> verified{};  // The IDs of a passphrase and of the key that it is derived from.
  };

  Result<client::Outcome> reconcile(const client::Key& name) override;
  Status check_passphrase(const Json& site);

  client::AddOnContext& context_;
  client::Cache& sites_;
  client::Cache& machines_;
  Guarded<fleet::DeclarationsPtr> declarations_;
  Guarded<std::string> key_id_;
  Guarded<std::map<std::string, Entry>> entries_;  // by site
  client::Controller controller_;
};

}  // namespace skerry::enrollment
