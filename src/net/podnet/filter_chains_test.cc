#include "net/podnet/filter_chains.h"

#include <doctest/doctest.h>
#include <netinet/in.h>
// After netinet/in.h, whose types it would otherwise define again.
#include <linux/netfilter.h>

namespace skerry::network {
namespace {

TEST_CASE("filter chains: the accept rule goes after specific rules and before what drops the rest") {
  const std::string ours =
      "-A FORWARD -m mark --mark 0x1000/0x1000 -m comment --comment skerry-pod-traffic -j ACCEPT\n";
  const std::string open = "-P FORWARD ACCEPT\n", closed = "-P FORWARD DROP\n",
                    one = "-A FORWARD -s 10.0.0.1/32 -j DROP\n";
  const struct {
    std::string listing;
    Placement expected;
  } cases[] = {
      {open + one, {}},
      {open + ours, {false, {1}}},
      {closed + one, {true, {}, true, 0}},
      {closed + one + ours, {true}},
      {closed + ours + one, {true, {1}, true, 0}},
      {closed + ours + ours, {true, {1}}},
      {open + one + "-A FORWARD -m comment --comment \"a -j b\" -j REJECT --reject-with icmp-port-unreachable\n",
       {true, {}, true, 2}},
      {open + "-N own\n-A FORWARD -j own\n-A own -j own\n-A own -j DROP\n", {true, {}, true, 1}},
      {closed + "-A FORWARD -j ufw-before-forward\n-A FORWARD -j ufw-after-forward\n", {true, {}, true, 2}},
      {closed + "-N ufw-not-local\n-A ufw-not-local -j DROP\n-A FORWARD -j ufw-not-local\n" + one, {true, {}, true, 0}},
  };
  for (const auto& c : cases) {
    CAPTURE(c.listing);
    const FilterChains chains = parse_iptables_rules(c.listing, NFPROTO_IPV4, "iptables-legacy");
    CHECK(place_accept_rule(chains, chains[0], true) == c.expected);
  }
}

TEST_CASE("filter chains: a name stays text in the suggested command") {
  const FilterChain chain{NFPROTO_INET, "a;b", "in", Hook::kInput};
  CHECK(accept_command(chain, "skbr") == "nft insert rule inet 'a;b' in iifname skbr accept");
}

}  // namespace
}  // namespace skerry::network
