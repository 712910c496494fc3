// Reads and changes other programs' nftables chains, which include those of iptables-nft and ufw.
#pragma once

#include "net/podnet/filter_chains.h"

namespace skerry::network {

// The IP chains of all tables but Skerry's.
Result<FilterChains> read_nftables_chains(Netlink& netlink);
// Applies `placement` in one transaction.
Status change_nftables_chain(Netlink& netlink, const FilterChain& chain, const Placement& placement);

}  // namespace skerry::network
