// The files and directories that a node's settings name, and that can hold secrets or pods' data.
#pragma once

#include <string>
#include <vector>

#include "app/config/options.h"

namespace skerry::app {

// They are absolute, and need not exist. Host programs must not see them, wherever they are.
std::vector<std::string> private_paths(const Options& options);

}  // namespace skerry::app
