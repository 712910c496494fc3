// HpaKeeper: creates, corrects and deletes the HPAs of ScaledObjects. Thread-safe.
#pragma once

#include "control/keda/spec.h"
#include "kube/client/add_on.h"

namespace skerry::keda {

class HpaKeeper {
 public:
  explicit HpaKeeper(const client::AddOnContext& context) : client_(context.client) {}

  // What was last sent, and the spec that the server made of it by adding defaults.
  struct Applied {
    Json sent{}, spec{};
  };
  // Invalid if an HPA that it may not take over has that name or target.
  Result<api::ObjectPtr> keep(const Spec& spec, const api::Meta& owner, const Json& scaled_object, Applied& applied);
  Status remove_all(const api::Meta& owner);

 private:
  Status remove(const api::Meta& hpa);

  client::Client& client_;
};

}  // namespace skerry::keda
