#include "net/podnet/tunnels.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::network;

namespace {
IpRange range_from(const char* text) { return *IpRange::parse(text); }
const TunnelRanges kRanges = {{range_from("10.42.0.0/16"), range_from("fd42::/56")},
                              {range_from("10.42.0.0/24"), range_from("fd42::/64")},
                              {range_from("10.43.0.0/16"), range_from("fd43::/112")}};
}  // namespace

TEST_CASE("tunnels: a node gets only the packets of a range that the cluster could have given it") {
  struct Case {
    const char *pods, *ip;
    bool led;
  };
  for (auto& c : std::vector<Case>{{"10.42.7.0/24", "192.0.2.7", true},
                                   {"128.0.0.0/1", "192.0.2.7", false},
                                   {"0.0.0.0/0", "192.0.2.7", false},
                                   {"203.0.113.0/24", "192.0.2.7", false},
                                   {"10.42.0.0/16", "192.0.2.7", false},
                                   {"10.42.7.0/25", "192.0.2.7", false},
                                   {"10.42.7.9/24", "192.0.2.7", false},
                                   {"10.42.0.0/24", "192.0.2.7", false},  // ours
                                   {"10.43.0.0/24", "192.0.2.7", false},
                                   {"nonsense", "192.0.2.7", false},
                                   {"10.42.7.0/24", "127.0.0.1", false},
                                   {"10.42.7.0/24", "0.0.0.0", false},
                                   {"10.42.7.0/24", "224.0.0.1", false},
                                   {"10.42.7.0/24", "255.255.255.255", false},
                                   {"10.42.7.0/24", "10.42.0.5", false},
                                   {"10.42.7.0/24", "10.43.0.1", false},
                                   {"10.42.7.0/24,fd42:0:0:7::/64", "2001:db8::7", true},
                                   {"10.42.7.0/24,fd42::/64", "192.0.2.7", false},
                                   {"10.42.7.0/24,::/1", "192.0.2.7", false},
                                   {"fd42:0:0:7::/64", "192.0.2.7", false},
                                   {"10.42.7.0/24", "192.0.2.7,fd42::5", false},
                                   {"10.42.7.0/24", "::1", false}}) {
    CAPTURE(c.pods);
    CAPTURE(c.ip);
    auto plan = plan_tunnels(kRanges, {{"n", c.ip, c.pods}});
    CHECK(plan.tunnels.size() == (c.led ? 1 : 0));
    CHECK(plan.refused.size() == (c.led ? 0 : 1));
  }
}

TEST_CASE("tunnels: a range that two nodes claim stays with the older; one that has none yet is no news") {
  auto plan = plan_tunnels(
      kRanges,
      {{"old", "192.0.2.1", "10.42.1.0/24"}, {"thief", "192.0.2.2", "10.42.1.0/24"}, {"new", "192.0.2.3", ""}});
  REQUIRE(plan.tunnels.size() == 1);
  CHECK(plan.tunnels[0].internal[0].str() == "192.0.2.1");
  REQUIRE(plan.refused.size() == 1);
  CHECK(plan.refused[0] == "node thief: its pod range 10.42.1.0/24 belongs to an older node");
  CHECK(tunnel_mac(*IpRange::parse("10.42.1.0/24")) == "02:5e:0a:2a:01:00");
  CHECK(tunnel_mac(*IpRange::parse("fd00:10:42:7::/64")) == "02:5e:00:42:00:07");
  CHECK(tunnel_mac(*IpRange::parse("fd00::700/120")) == "02:5e:00:00:00:07");
}

TEST_CASE("tunnels: a node is reached on the link if it is there, else from outside; over IPv4 if both have it") {
  struct Case {
    const char *own, *internal, *external, *zone, *end;
  };
  for (auto& c : std::vector<Case>{{"192.0.2.1", "192.0.2.7", "", "", "192.0.2.7"},
                                   {"192.0.2.1", "192.0.2.7", "203.0.113.7", "", "192.0.2.7"},
                                   {"192.0.2.1", "192.0.2.7", "203.0.113.7", "shop", "203.0.113.7"},
                                   {"192.0.2.1", "10.1.0.7", "203.0.113.7", "", "203.0.113.7"},
                                   {"192.0.2.1", "10.1.0.7", "2001:db8::7", "", "10.1.0.7"},
                                   {"2001:db8::1,192.0.2.1", "2001:db8::7,10.1.0.7", "", "", "10.1.0.7"},
                                   {"2001:db8::1", "10.1.0.7,2001:db8::7", "", "", "2001:db8::7"},
                                   {"2001:db8::1", "10.1.0.7", "", "", ""}}) {
    CAPTURE(c.end);
    const auto plan = plan_tunnels(kRanges, {{"n", c.internal, "10.42.7.0/24", c.external, c.zone}});
    REQUIRE(plan.tunnels.size() == 1);
    auto on_link = [](const IpAddress& ip) { return range_from("192.0.2.0/24").contains(ip); };
    CHECK(end_of(plan.tunnels[0], addresses_in(c.own), "", on_link).str() == c.end);
  }
}

TEST_CASE("tunnels: a LAN range that two sites of one zone use does not count as on the link") {
  const auto end_of_first = [](const char* own, const char* internal, const char* external, const char* zone) {
    auto plan = plan_tunnels(kRanges, {{"first", "192.168.1.7", "10.42.7.0/24", "203.0.113.7"},
                                       {"second", internal, "10.42.8.0/24", external, zone}});
    mark_ambiguous_lans(plan.tunnels, addresses_in(own), "");
    return end_of(plan.tunnels.at(0), addresses_in(own), "", [](const IpAddress&) { return true; }).str();
  };
  CHECK(end_of_first("192.168.1.9", "192.168.1.8", "203.0.113.8", "") == "192.168.1.7");
  CHECK(end_of_first("192.168.1.9", "192.168.1.7", "203.0.113.8", "") == "203.0.113.7");
  CHECK(end_of_first("192.168.1.8", "192.168.1.8", "203.0.113.8", "") == "203.0.113.7");
  CHECK(end_of_first("192.168.1.9", "192.168.1.7", "203.0.113.8", "shop") == "192.168.1.7");
  CHECK(end_of_first("192.168.1.9", "192.168.1.7", "", "") == "192.168.1.7");  // DHCP has moved it
}

TEST_CASE("tunnels: nobody gets the packets for a key that is another's") {
  const std::string one(32, '1'), own(32, '2');
  const auto plan = plan_tunnels(kRanges,
                                 {{"old", "192.0.2.1", "10.42.1.0/24", "", "", one},
                                  {"thief", "192.0.2.2", "10.42.2.0/24", "", "", one},
                                  {"mirror", "192.0.2.3", "10.42.3.0/24", "", "", own}},
                                 own);
  CHECK(plan.tunnels.size() == 1);
  CHECK(plan.refused.size() == 2);
}
