// `skerry hub get`: lists objects of all sites from the hub's inventory.
#pragma once

#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"

namespace skerry::app {

// `args`: the arguments after "get".
int run_hub_get(const Args& args);
std::vector<Option> hub_get_options();

}  // namespace skerry::app
