// `skerry hub machines`: lists and approves the machines that enroll.
#pragma once

#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"

namespace skerry::app {

std::vector<Option> hub_machines_options();
int run_hub_machines(const Args& args);

}  // namespace skerry::app
