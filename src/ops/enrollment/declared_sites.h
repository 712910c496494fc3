// DeclaredSites: creates the Sites that Git declares, and keeps their labels and time zones. It deletes none.
// Thread-safe.
#pragma once

#include "delivery/fleet/layout/declarations.h"
#include "kube/client/add_on.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"

namespace skerry::enrollment {

// A label that is no longer declared returns to the value that it had before. Pure.
Json with_declaration(Json site, const fleet::DeclaredSite& declared);

class DeclaredSites final : client::Reconciler {
 public:
  explicit DeclaredSites(client::AddOnContext& context);
  void start() { controller_.start(); }
  void stop() { controller_.stop(); }
  void follow(const fleet::DeclarationsPtr& declarations);

 private:
  Result<client::Outcome> reconcile(const client::Key& name) override;

  client::Client& client_;
  client::Cache& sites_;
  Guarded<fleet::DeclarationsPtr> declarations_;
  client::Controller controller_;
};

}  // namespace skerry::enrollment
