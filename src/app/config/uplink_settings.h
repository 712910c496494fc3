// What the settings say of the link to the server: its budget, its cheap hours, how often the node is heard.
#pragma once

#include "app/config/options.h"
#include "kube/client/remote_client.h"
#include "lib/base/result.h"
#include "node/sync/uplink/terms.h"

namespace skerry::app {

Result<agent::UplinkTerms> uplink_terms(const Options& options);
// Makes `remote` that of a node, as sparing as the settings ask for.
Status spare_uplink(const Options& options, client::RemoteOptions& remote);

}  // namespace skerry::app
