// `skerry hub plan`: asks a hub what a commit would do to its sites.
#pragma once

#include "app/commands/commands.h"

namespace skerry::app {

// `args`: the words after "plan".
int run_hub_plan(const Args& args);

}  // namespace skerry::app
