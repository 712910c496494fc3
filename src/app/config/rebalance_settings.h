// The settings that spread pods out again after a machine returns.
#pragma once

#include <optional>

#include "app/config/options.h"
#include "control/rebalancer/controller.h"

namespace skerry::app {

// Nothing if rebalancing is off.
Result<std::optional<rebalancer::Settings>> rebalance_settings(const Options& options);

}  // namespace skerry::app
