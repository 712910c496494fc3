// Reads and changes the filter tables of iptables-legacy with the host's own programs.
#pragma once

#include <string>

#include "net/podnet/filter_chains.h"

namespace skerry::network {

// A value that changes with the policies and the size of the legacy filter tables; empty if neither is loaded. The
// kernel sends no notification for these tables, so this is polled. It starts no program.
std::string legacy_fingerprint();
// The chains of the tables that are loaded and hold a rule or a policy of DROP.
Result<FilterChains> read_legacy_chains();
Status change_legacy_chain(const FilterChain& chain, const Placement& placement);

}  // namespace skerry::network
