// `skerry hub plan`: asks a hub what a commit would do to its sites.
#pragma once

#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"

namespace skerry::app {

// `args`: the words after "plan".
int run_hub_plan(const Args& args);
std::vector<Option> hub_plan_options();

}  // namespace skerry::app
