// The settings of an installed service, for commands that act on it.
#pragma once

#include <string>

#include "app/commands/commands.h"
#include "app/config/options.h"
#include "lib/base/result.h"

namespace skerry::app {

// Puts the arguments of the service `name` before `args`, and adds its variables to the environment unless they are
// set. An empty name means the only service, if there is any.
Result<Args> add_service_settings(const std::string& name, Args args);

// Fails if no flag or variable chooses the data directory, and the installed server has another one.
Status check_is_directory_of_service(const Options& options);

}  // namespace skerry::app
