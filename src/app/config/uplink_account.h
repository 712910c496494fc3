// The count of a machine's uplink traffic, which its node and its site's remote access share.
#pragma once

#include <functional>
#include <memory>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "node/sync/uplink/account.h"

namespace skerry::app {

// Two accounts would overwrite each other's file, so this returns the one that is open for this data directory, if
// there is one. `clock` outlives the account. Thread-safe.
std::shared_ptr<agent::UplinkAccount> open_uplink_account(agent::UplinkTerms terms, const Layout& layout,
                                                          const Clock& clock, std::function<uint64_t()> to_server);

// A budget that an earlier release has used was chosen without these calls, which would now hold back pulls and
// backups.
bool budget_counts_calls(const Options& options, const Layout& layout);

}  // namespace skerry::app
