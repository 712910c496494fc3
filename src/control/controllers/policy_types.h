// PolicyTypes: status.typeChecking of ValidatingAdmissionPolicies, once for each generation.
#pragma once

#include "control/controllers/part.h"

namespace skerry::controllers {

class PolicyTypes final : public Part {
 public:
  explicit PolicyTypes(Context& context);
  Result<Outcome> reconcile(const Key& name) override;
};

}  // namespace skerry::controllers
