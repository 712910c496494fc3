// `skerry migrate`: checks a k3s cluster, takes it over, and gives it back.
#pragma once

#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"

namespace skerry::app {

std::vector<Option> migrate_options();
int run_migrate(const Args& args);

}  // namespace skerry::app
