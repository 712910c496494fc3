// Loads the settings of this host's k3s as `skerry server` or `skerry agent` would load them.
#pragma once

#include <string>

#include "ops/migrate/host_facts.h"

namespace skerry::app {

// An empty `k3s_dir` is taken from k3s's settings. Skerry's own files and this process's variables are not used.
migrate::HostSettings read_k3s_host_settings(const std::string& k3s_dir, const std::string& skerry_dir);

}  // namespace skerry::app
