// Readings: evaluates the triggers of one generation of a ScaledObject, for its poll and for its HPA. Thread-safe.
#pragma once

#include <atomic>
#include <map>

#include "control/keda/spec.h"
#include "kube/client/add_on.h"
#include "lib/base/guarded.h"

namespace skerry::keda {

struct Reading {
  Result<double> value = 0.0;  // the measurement, or that of the fallback
  bool is_active = false, falls_back = false;
  int64_t failures = 0;  // in a row
  std::string failure{};
};

class Readings {
 public:
  // The references outlive it. `stopped` ends the waits.
  Readings(const client::AddOnContext& context, const std::atomic<bool>& stopped, const Json& scaled_object, Spec spec);

  const Spec& spec() const { return spec_; }
  // Both wait for the network.
  Reading read(const Trigger& trigger);
  Result<double> metric(const std::string& name);

 private:
  Result<double> measure(const Trigger& trigger) const;

  const client::AddOnContext& context_;
  const std::atomic<bool>& stopped_;
  const std::string ns_;
  const bool by_tenant_;
  const Spec spec_;
  Guarded<std::map<std::string, Reading>> last_;  // by the metric's name
};

// The `scale` subresource of a ScaledObject's target. Errors name spec.scaleTargetRef.
struct TargetScale {
  static Result<TargetScale> read(const client::AddOnContext& context, const std::string& ns, const Json& target);
  int64_t replicas() const { return json::integer(scale, {"spec", "replicas"}); }
  // Conflict if the target has changed since it was read.
  Status set_replicas(client::Client& client, int64_t count) const;

  api::Gvr gvr;
  Json scale;
};

}  // namespace skerry::keda
