// The parts of telemetry that run in a server: events, monitors, and the way through a hub.
#pragma once

#include <vector>

#include "app/server/add_on_table.h"
#include "delivery/fleet/hub/hub.h"

namespace skerry::app {

// Without a backend there are none, so the monitors' CRDs are not installed.
void add_telemetry_rows(const Options& options, std::vector<AddOnRow>& rows);
void add_telemetry_to_hub(const Options& options, fleet::HubOptions& hub);

}  // namespace skerry::app
