// The settings that make a server a hub or a site, and what they add to it.
#pragma once

#include "app/server/add_on_table.h"
#include "delivery/gitops/part.h"

namespace skerry::app {

inline bool is_hub(const Options& options) { return options.has("hub-port"); }

// Whether other servers may lead, because the datastore is Raft or etcd.
bool shares_store(const Options& options);
// The settings that make this server a site, as flags for the cluster's other servers. Empty if it has none.
std::vector<std::string> site_flags(const Options& options);

Status check_fleet_settings(const Options& options);
void add_fleet(const Options& options, AddOnRow& gitops_row, std::vector<gitops::Guest>& guests,
               const std::function<Json()>& probe_datastore);

}  // namespace skerry::app
