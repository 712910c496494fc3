// DeclaredSites: creates the Sites that Git declares, and keeps their labels and time zones. It deletes none.
// Thread-safe.
#pragma once

#include "delivery/fleet/hub/feature.h"
#include "kube/client/add_on.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"

namespace skerry::enrollment {

class DeclaredSites final : client::Reconciler {
 public:
  explicit DeclaredSites(client::AddOnContext& context);
  void start() { controller_.start(); }
  void stop() { controller_.stop(); }
  void follow(const fleet::DeclaringCommits& commits);

 private:
  Result<client::Outcome> reconcile(const client::Key& name) override;

  client::Client& client_;
  client::Cache& sites_;
  Guarded<fleet::DeclaringCommits> commits_;
  client::Controller controller_;
};

}  // namespace skerry::enrollment
