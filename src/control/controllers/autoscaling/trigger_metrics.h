// How an HPA reads the triggers of the ScaledObject that it belongs to (control/keda).
#pragma once

#include <functional>
#include <string>

#include "lib/base/result.h"

namespace skerry::controllers {

// The external metrics of such an HPA select this label, with the ScaledObject's name as its value.
inline constexpr char kScaledObjectLabel[] = "scaledobject.keda.sh/name";

// It waits for the network. NotFound means that the built-in controller is not running, so KEDA itself may answer.
using TriggerMetrics =
    std::function<Result<double>(const std::string& ns, const std::string& scaled_object, const std::string& metric)>;

}  // namespace skerry::controllers
