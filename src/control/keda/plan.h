// What a ScaledObject needs: its HPA, and the steps that an HPA does not take. Pure.
#pragma once

#include "control/keda/spec.h"
#include "kube/api/object.h"

namespace skerry::keda {

Json hpa_of(const Spec& spec, const api::Meta& scaled_object);

struct Activity {
  bool is_active = false;   // A trigger is above its activation threshold, or falls back to some replicas.
  bool is_unknown = false;  // A trigger cannot be read, and does not fall back.
  bool has_cooled_down = false;
};
// Returns `current` if the HPA is to decide.
int64_t replicas_for(const Spec& spec, int64_t current, const Activity& activity);

int64_t fallback_replicas(const Fallback& fallback, int64_t current);

}  // namespace skerry::keda
