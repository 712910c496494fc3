// Loads the settings of this host's k3s as `skerry server` or `skerry agent` would load them.
#pragma once

#include <string>

#include "app/config/service_files.h"
#include "ops/migrate/host_facts.h"

namespace skerry::app {

struct K3sSetup {
  Service service;  // It has no command if no unit was recognized.
  migrate::HostSettings settings;
};

// An empty `k3s_dir` is taken from k3s's settings. Skerry's own files and this process's variables are not used.
K3sSetup read_k3s_setup(const std::string& k3s_dir, const std::string& skerry_dir);

}  // namespace skerry::app
