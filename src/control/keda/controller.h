// The add-on that serves ScaledObjects.
#pragma once

#include <functional>
#include <memory>

#include "control/controllers/autoscaling/trigger_metrics.h"
#include "kube/client/add_on.h"

namespace skerry::keda {

// `metrics` answers while the add-on that `make` has made is running. Both may outlive it.
struct Parts {
  std::function<Result<std::unique_ptr<client::AddOn>>(client::AddOnContext&)> make;
  controllers::TriggerMetrics metrics;
};
Parts make_parts();

}  // namespace skerry::keda
