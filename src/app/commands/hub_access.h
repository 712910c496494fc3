// `skerry hub kubectl` and `skerry hub kubeconfig`: reach sites through their hub.
#pragma once

#include <string>
#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"
#include "lib/json/json.h"

namespace skerry::app {

// `args`: the arguments after the subcommand's name.
int run_hub_kubectl(const Args& args);
int run_hub_kubeconfig(const Args& args);
// All settings, and --kubeconfig and --context, which choose the hub.
std::vector<Option> hub_kubectl_options();
std::vector<Option> hub_kubeconfig_options();

// GETs `path` from the hub that hub_kubectl_options() choose: on a hub as its administrator, elsewhere as kubectl's
// user.
Result<Json> ask_hub(const Options& options, const std::string& path);

}  // namespace skerry::app
