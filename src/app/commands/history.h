// `skerry history` and `skerry hub history`.
#pragma once

#include "app/commands/commands.h"

namespace skerry::app {

int run_history(const Args& args);
int run_hub_history(const Args& args);

}  // namespace skerry::app
