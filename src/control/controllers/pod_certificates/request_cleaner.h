// RequestCleaner deletes the PodCertificateRequests of every signer 30 minutes after their creation, as Kubernetes
// does.
#pragma once

#include "control/controllers/ages.h"
#include "control/controllers/part.h"

namespace skerry::controllers {

class RequestCleaner final : public Part {
 public:
  explicit RequestCleaner(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Ages ages_;  // One request is reconciled at a time.
};

}  // namespace skerry::controllers
