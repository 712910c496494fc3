// How an object is doing, by its status. Pure.
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::gitops {

struct Health {
  enum State { kHealthy, kPaused, kProgressing, kUnknown, kMissing, kDegraded };  // each worse than the one before
  State state = kHealthy;
  std::string message{};
  bool final = false;  // degraded, and waiting will not help
  // Names the cause for programs, where it is known: a reason of kube/health/reasons.h.
  std::string reason{};
  // Its controller decides when it has failed, so the Application's timeout does not apply.
  bool has_no_timeout = false;

  const char* name() const;  // "Healthy"
};

// Kinds that are not known are judged by observedGeneration and the conditions Stalled, Reconciling and Ready.
Health health_of(const Json& object);
// Whether the object of a well-known operator has the condition that shows its success. Others are healthy.
Health health_by_operator(const Json& object);
// Of a hook: Jobs and pods are healthy when they have ended well, everything else by being there.
Health health_of_hook(const Json& object);

}  // namespace skerry::gitops
