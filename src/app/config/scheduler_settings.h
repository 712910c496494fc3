// The scheduler as the settings want it.
#pragma once

#include "app/config/options.h"
#include "control/scheduler/profile.h"

namespace skerry::app {

// None: there is to be no scheduler.
Result<std::vector<scheduler::Profile>> scheduler_profiles(const Options& options);

}  // namespace skerry::app
