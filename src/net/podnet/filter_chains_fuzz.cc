// Any text as the output of `iptables -S`: after the planned change, the accept rule is never there twice.
#include <linux/netfilter.h>

#include <algorithm>
#include <cassert>

#include "net/podnet/filter_chains.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::network;
  const FilterChains chains =
      parse_iptables_rules({reinterpret_cast<const char*>(data), size}, NFPROTO_IPV4, "iptables-legacy");
  for (const FilterChain& chain : chains) {
    const Placement placement = place_accept_rule(chains, chain, true);
    const auto ours = static_cast<size_t>(std::ranges::count_if(chain.rules, &FilterRule::is_ours));
    assert(ours - placement.remove.size() + (placement.add ? 1 : 0) == (placement.is_needed ? 1 : 0));
    assert(!placement.is_needed || may_drop(chains, chain));
  }
  return 0;
}
