// Reads the layout and the sizes of k3s's data directory. It opens no database and no private key.
#pragma once

#include "ops/migrate/host_facts.h"

namespace skerry::migrate {

// Failures are recorded in the result.
HostFacts read_host(const HostSettings& settings);

}  // namespace skerry::migrate
