// Finds the systemd unit that starts k3s, and reads its command line and its environment files.
#pragma once

#include "app/config/service_files.h"
#include "ops/migrate/host_facts.h"

namespace skerry::app {

// Adds to `settings.sources` and `settings.unread`. The result has no command if no unit could be read.
Service read_k3s_service(migrate::HostSettings& settings);

}  // namespace skerry::app
