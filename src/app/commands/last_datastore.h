// Keeps `skerry uninstall` from deleting the last current datastore of a cluster that has other machines.
#pragma once

#include <optional>
#include <string>

#include "app/commands/retained_data.h"
#include "app/config/options.h"

namespace skerry::app {

// Gathered before Skerry is stopped.
struct DatastoreEvidence {
  std::string node_name;
  bool has_current_peer = false;
};

// Call both after Skerry has stopped.

// Moves the server's directory aside if it is needed; find_retained_data() then has it. Returns the directory if it is
// needed but has to stay in place.
std::optional<RetainedData> keep_last_datastore(const Layout& layout, const DatastoreEvidence& evidence);
// Tells an agent's server that this machine no longer depends on it.
Status report_uninstalled(const Options& options);

}  // namespace skerry::app
