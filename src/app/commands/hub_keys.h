// `skerry hub keys`: shows and rotates the keys by which sites know their hub.
#pragma once

#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"

namespace skerry::app {

// `args`: the arguments after "keys".
int run_hub_keys(const Args& args);
std::vector<Option> hub_keys_options();

}  // namespace skerry::app
