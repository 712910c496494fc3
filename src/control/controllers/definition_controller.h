// DefinitionController: gives CustomResourceDefinitions their names, says when their objects are served, and deletes
// the objects before a definition goes (its finalizer). The rows themselves: control/apiserver/custom_kinds.h.
#pragma once

#include <map>

#include "control/controllers/definition_plan.h"
#include "control/controllers/part.h"
#include "lib/base/guarded.h"

namespace skerry::controllers {

class DefinitionController final : public Part {
 public:
  explicit DefinitionController(Context& context);
  Result<Outcome> reconcile(const Key& name) override;
  void on_custom_kind(const Key& definition) override;

 private:
  Result<Outcome> clean_up(Json definition);
  // Deletes what there is of a kind. True: nothing is left.
  Result<bool> empty(const api::Gvr& gvr);
  // Writes the status, and knows the names in it before the next definition is looked at.
  Result<Json> write_status(Json definition);

  Guarded<AcceptedNames> names_;
  std::map<api::Gvr, MonoTime> last_deletion_;  // the reconciler's own
};

}  // namespace skerry::controllers
