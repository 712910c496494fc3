// EphemeralClaims: a claim for each generic ephemeral volume of a pod. The pod owns it, so it goes with the pod.
#pragma once

#include "control/controllers/part.h"
#include "kube/api/storage.h"

namespace skerry::controllers {

class EphemeralClaims final : public Part {
 public:
  explicit EphemeralClaims(Context& context);
  Result<Outcome> reconcile(const Key& pod) override;

 private:
  Status provide(const api::Object& pod, const api::storage::PodClaim& wanted);

  client::EventRecorder events_;
};

}  // namespace skerry::controllers
