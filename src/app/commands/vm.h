// `skerry vm`: commands for the disks of virtual machines.
#pragma once

#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"

namespace skerry::app {

std::vector<Option> vm_options();
int run_vm(const Args& args);

}  // namespace skerry::app
