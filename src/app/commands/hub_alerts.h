// `skerry hub alerts`: lists the alerts that fire, and the state of their receivers.
#pragma once

#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"

namespace skerry::app {

// `args`: the arguments after "alerts".
int run_hub_alerts(const Args& args);
std::vector<Option> hub_alerts_options();

}  // namespace skerry::app
