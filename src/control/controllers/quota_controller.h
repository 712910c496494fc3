// QuotaController: counts what is there for a ResourceQuota that is new or has other limits. From then on each write
// charges it (control/registry/quotas.h); it is counted again now and then, and when a pod should have gone, such as
// one on a lost node.
#pragma once

#include "control/controllers/part.h"

namespace skerry::controllers {

class QuotaController final : public Part {
 public:
  explicit QuotaController(Context& context);
  Result<Outcome> reconcile(const Key& key) override;
};

}  // namespace skerry::controllers
