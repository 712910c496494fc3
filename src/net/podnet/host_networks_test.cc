#include "net/podnet/host_networks.h"

#include <doctest/doctest.h>

namespace skerry::network {
namespace {

HostNetwork host_network(const char* range, HostNetwork::Kind kind = HostNetwork::kAddress) {
  return {kind, *IpRange::parse(range), "eth0"};
}

TEST_CASE("host networks: a new cluster picks a range that is clear of addresses and routes") {
  const auto pick = [](const HostNetwork& network) {
    return pick_free_range({network}, *IpRange::parse("10.42.0.0/16"), {*IpRange::parse("10.44.0.0/24")}).str();
  };
  CHECK(pick(host_network("192.168.1.5/24")) == "10.42.0.0/16");
  CHECK(pick(host_network("10.42.7.5/24")) == "10.45.0.0/16");
  CHECK(pick(host_network("10.0.0.5/8")) == "172.20.0.0/16");
  CHECK(pick(host_network("10.40.0.0/14", HostNetwork::kRoute)) == "10.45.0.0/16");
}

TEST_CASE("host networks: a running node gives up only what would cut the host off") {
  const TunnelRanges ranges{
      {*IpRange::parse("10.42.0.0/16")}, {*IpRange::parse("10.42.0.0/24")}, {*IpRange::parse("10.43.0.0/16")}};
  Tunnel tunnel;
  tunnel.pods = {*IpRange::parse("10.42.1.0/24")};
  const struct {
    HostNetwork network;
    Backend backend;
    bool warns, withdraws;
    size_t tunnels;
  } cases[] = {
      {host_network("192.168.1.5/24"), Backend::kVxlan, false, false, 1},
      {host_network("10.42.0.0/16", HostNetwork::kRoute), Backend::kVxlan, false, false, 1},
      {host_network("10.0.0.5/8"), Backend::kVxlan, true, false, 1},
      {host_network("10.43.0.5/24"), Backend::kVxlan, true, false, 1},
      {host_network("10.42.1.5/24"), Backend::kVxlan, true, false, 0},
      {host_network("10.42.0.5/24"), Backend::kVxlan, true, true, 0},
      {host_network("10.42.0.1/32", HostNetwork::kGateway), Backend::kVxlan, true, true, 0},
      {host_network("10.42.9.5/24"), Backend::kWireGuard, true, true, 0},
  };
  for (const auto& c : cases) {
    CAPTURE(c.network.str());
    const Overlap overlap = plan_around({c.network}, ranges, c.backend, {tunnel});
    CHECK(!overlap.message.empty() == c.warns);
    CHECK(overlap.withdraws == c.withdraws);
    CHECK(overlap.tunnels.size() == c.tunnels);
  }
}

}  // namespace
}  // namespace skerry::network
