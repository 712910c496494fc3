// The process's part in trying new settings from the hub (ops/node_settings).
#pragma once

#include <functional>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "ops/node_settings/follower.h"

namespace skerry::app {

// Returns the exit code of `run`, which reads the settings and serves. If settings are on trial and it fails or does
// not pass in time, the process restarts with the previous ones.
int run_with_settings_trial(const Layout& layout, const std::function<int()>& run);

// `options` outlives the result.
node_settings::Host settings_host(const Options& options, const Layout& layout);

}  // namespace skerry::app
