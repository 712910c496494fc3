// What the settings say of the link to the server: its budget, its cheap hours, how often the node is heard.
#pragma once

#include "agent/uplink/terms.h"
#include "app/options.h"
#include "base/result.h"
#include "client/remote_client.h"

namespace skerry::app {

Result<agent::UplinkTerms> uplink_terms(const Options& options);
// Makes `remote` that of a node, as sparing as the settings ask for.
Status spare_uplink(const Options& options, client::RemoteOptions& remote);

}  // namespace skerry::app
