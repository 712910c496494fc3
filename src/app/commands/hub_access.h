// `skerry hub kubectl` and `skerry hub kubeconfig`: reach sites through their hub.
#pragma once

#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"

namespace skerry::app {

// `args`: the arguments after the subcommand's name.
int run_hub_kubectl(const Args& args);
int run_hub_kubeconfig(const Args& args);
std::vector<Option> hub_kubeconfig_options();

}  // namespace skerry::app
