// CustomKinds: keeps the catalog's rows as the CustomResourceDefinitions say. A kind is served as soon as its names are
// accepted (control/controllers/definition_controller.h), and until its definition is gone.
#pragma once

#include <set>
#include <string>

#include "control/registry/registry.h"
#include "kube/api/catalog.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"

namespace skerry::apiserver {

class CustomKinds final : public client::Reconciler {
 public:
  CustomKinds(const registry::Registry& registry, api::Catalog& catalog) : registry_(registry), catalog_(catalog) {}

  // All there are, before requests are served.
  void load();
  // `name`: of a definition.
  Result<client::Outcome> reconcile(const client::Key& name) override;

  // The definition has changed, and reconcile() will be called. Does not block.
  void expect(const std::string& name) { expected_.lock()->insert(name); }
  // Does now what is expected. Only the server that leads waits for its catalog before it calls a kind established.
  void settle();

 private:
  Status agree_with(const std::string& name);

  Mutex turn_;  // one change of the catalog at a time
  Guarded<std::set<std::string>> expected_;
  const registry::Registry& registry_;
  api::Catalog& catalog_;
};

}  // namespace skerry::apiserver
