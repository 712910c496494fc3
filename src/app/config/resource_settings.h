// The settings that say what pods may have of a node, and when it takes that back.
#pragma once

#include "app/config/options.h"
#include "node/common/options.h"

namespace skerry::app {

// An error begins with the name of the setting that is wrong.
Status take_resource_settings(const Options& options, agent::AgentOptions& out);

}  // namespace skerry::app
