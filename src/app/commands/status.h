// `skerry status`: gathers the facts about this machine for ops/status, and prints its report.
#pragma once

#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"

namespace skerry::app {

std::vector<Option> status_options();
int run_status(const Args& args);

}  // namespace skerry::app
