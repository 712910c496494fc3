// QuotaController: counts what is there for a ResourceQuota that is new or has other limits. From then on each write
// charges it (control/registry/quotas.h); now and then it is counted again, for pods that should have gone with a lost
// node.
#pragma once

#include "control/controllers/part.h"

namespace skerry::controllers {

class QuotaController final : public Part {
 public:
  explicit QuotaController(Context& context);
  Result<Outcome> reconcile(const Key& key) override;
};

}  // namespace skerry::controllers
