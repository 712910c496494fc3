#include "net/proxy/frontend.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::proxy;

namespace {
const Json kSlice = Json::parse(R"({"addressType":"IPv4","ports":[{"name":"http","port":8080,"protocol":"TCP"}],
  "endpoints":[{"addresses":["10.42.0.5"],"nodeName":"a","conditions":{"ready":true,"serving":true}},
               {"addresses":["10.42.1.5"],"nodeName":"b","conditions":{"ready":true,"serving":true}},
               {"addresses":["10.42.0.6"],"nodeName":"a","conditions":{"ready":false,"serving":true,"terminating":true}}]})");
Json service(const char* extra) {
  Json s = Json::parse(
      R"({"spec":{"clusterIP":"10.43.0.9","type":"ClusterIP","ports":[{"name":"http","port":80,"protocol":"TCP"}]}})");
  s["spec"].merge_patch(Json::parse(extra));
  return s;
}
}  // namespace

TEST_CASE("frontends: ready endpoints of every node answer for a cluster IP") {
  auto f = plan_frontends(service("{}"), {kSlice}, {"a"});
  REQUIRE(f.size() == 1);
  CHECK(f[0].port == 80);
  CHECK(f[0].backends == std::vector<Backend>{{IpAddress::v4(0x0a2a0005), 8080}, {IpAddress::v4(0x0a2a0105), 8080}});
}

TEST_CASE("frontends: headless and external names have none") {
  CHECK(plan_frontends(service(R"({"clusterIP":"None"})"), {kSlice}, {"a"}).empty());
  CHECK(plan_frontends(service(R"({"type":"ExternalName"})"), {kSlice}, {"a"}).empty());
}

TEST_CASE("frontends: node ports, external addresses, local policies, affinity") {
  auto f = plan_frontends(service(R"({"type":"NodePort","externalTrafficPolicy":"Local","externalIPs":["192.0.2.1"],
    "sessionAffinity":"ClientIP","ports":[{"name":"http","port":80,"nodePort":30080,"protocol":"TCP"}]})"),
                          {kSlice}, {"b"});
  REQUIRE(f.size() == 3);
  CHECK(f[0].affinity_s == 10800);
  CHECK(f[0].backends.size() == 2);
  CHECK(f[1].kind == Frontend::Kind::kExternalIp);
  CHECK(f[2].kind == Frontend::Kind::kNodePort);
  CHECK(f[2].backends == std::vector<Backend>{{IpAddress::v4(0x0a2a0105), 8080}});
  CHECK(f[2].keep_source);
}

TEST_CASE("frontends: the cluster's own addresses are no external ones") {
  const std::vector<IpRange> internal = {*IpRange::parse("10.42.0.0/16"), *IpRange::parse("10.43.0.0/16")};
  Json s = service(
      R"({"type":"LoadBalancer","externalIPs":["10.43.0.10","10.42.0.5","127.0.0.1","169.254.169.254","192.0.2.1"]})");
  s["status"]["loadBalancer"]["ingress"] =
      Json::parse(R"([{"ip":"10.43.0.1"},{"ip":"192.0.2.2"},{"ip":"192.0.2.3","ipMode":"Proxy"}])");
  auto f = plan_frontends(s, {kSlice}, {.node = "a", .internal = internal});
  REQUIRE(f.size() == 3);
  CHECK(f[1].ip.str() == "192.0.2.1");
  CHECK(f[2].ip.str() == "192.0.2.2");
  s["spec"]["type"] = "ClusterIP";  // what a load balancer once was for
  CHECK(plan_frontends(s, {kSlice}, {.node = "a", .internal = internal}).size() == 2);
}

TEST_CASE("frontends: terminating endpoints serve on while no other is ready") {
  Json slice = kSlice;
  slice["endpoints"][0]["conditions"]["ready"] = slice["endpoints"][0]["conditions"]["serving"] = false;
  slice["endpoints"].erase(1);
  auto f = plan_frontends(service("{}"), {slice}, {"a"});
  CHECK(f[0].backends == std::vector<Backend>{{IpAddress::v4(0x0a2a0006), 8080}});
}

TEST_CASE("frontends: a Service of IPv6 leads to endpoints of IPv6 alone") {
  Json slice = kSlice;
  slice["addressType"] = "IPv6";
  slice["endpoints"] = Json::parse(R"([{"addresses":["fd00::5"]}])");
  auto f = plan_frontends(service(R"({"clusterIP":"fd00:1::9","externalIPs":["192.0.2.1","2001:db8::1"]})"),
                          {kSlice, slice}, {"a"});
  REQUIRE(f.size() == 2);
  CHECK(f[0].backends == std::vector<Backend>{{*IpAddress::parse("fd00::5"), 8080}});
  CHECK(f[1].ip.str() == "2001:db8::1");
}

TEST_CASE("frontends: a Service of both families has addresses and node ports in each") {
  Json slice = kSlice;
  slice["addressType"] = "IPv6";
  slice["endpoints"] = Json::parse(R"([{"addresses":["fd00::5"]}])");
  auto f = plan_frontends(service(R"({"clusterIPs":["10.43.0.9","fd00:1::9"],"type":"NodePort",
    "ports":[{"name":"http","port":80,"nodePort":30080}]})"),
                          {kSlice, slice}, {"a"});
  REQUIRE(f.size() == 4);
  CHECK(f[1].ip.str() == "0.0.0.0");
  CHECK(f[1].backends.size() == 2);
  CHECK(f[3].ip.str() == "::");
  CHECK(f[3].backends == std::vector<Backend>{{*IpAddress::parse("fd00::5"), 8080}});
}

TEST_CASE("frontends: hints are followed while all ready endpoints have them and one is for here") {
  const struct {
    const char *first, *second, *node, *zone;
    size_t backends;
  } rows[] = {
      {R"({"forZones":[{"name":"x"}]})", R"({"forZones":[{"name":"y"}]})", "c", "x", 1},
      {R"({"forZones":[{"name":"x"}]})", R"({"forZones":[{"name":"y"}]})", "c", "z", 2},
      {R"({"forZones":[{"name":"x"}]})", R"({"forZones":[{"name":"y"}]})", "c", "", 2},
      {R"({"forZones":[{"name":"x"}]})", "{}", "c", "x", 2},
      {R"({"forNodes":[{"name":"a"}]})", R"({"forNodes":[{"name":"b"}]})", "a", "", 1},
      {R"({"forNodes":[{"name":"a"}]})", R"({"forNodes":[{"name":"b"}]})", "c", "x", 2},
      {R"({"forNodes":[{"name":"a"}],"forZones":[{"name":"x"}]})",
       R"({"forNodes":[{"name":"b"}],"forZones":[{"name":"y"}]})", "c", "y", 1},
  };
  for (auto& row : rows) {
    Json slice = kSlice;
    slice["endpoints"][0]["hints"] = Json::parse(row.first);
    slice["endpoints"][1]["hints"] = Json::parse(row.second);
    CAPTURE(slice.dump());
    CHECK(plan_frontends(service("{}"), {slice}, {row.node, row.zone})[0].backends.size() == row.backends);
  }
}

TEST_CASE("frontends: a cluster IP avoids the pods of a dead node, unless it has no others") {
  CHECK(plan_frontends(service("{}"), {kSlice}, {.node = "a", .dead = {"b"}})[0].backends.size() == 1);
  CHECK(plan_frontends(service("{}"), {kSlice}, {.node = "c", .dead = {"a", "b"}})[0].backends.size() == 2);
}

TEST_CASE("frontends: of Skerry's load balancers") {
  Json s = service(R"({"type":"LoadBalancer","loadBalancerSourceRanges":[" 192.0.2.0/28"]})");
  s["status"] = Json::parse(R"({"loadBalancer":{"ingress":[{"ip":"192.0.2.2"}]},
    "conditions":[{"type":"skerry.io/LoadBalancer","status":"True","reason":"AddressPool"}]})");
  Viewpoint here{.node = "a", .addresses = {*IpAddress::parse("192.0.2.1")}, .silent = {"b"}};
  auto f = plan_frontends(s, {kSlice}, here);
  REQUIRE(f.size() == 2);
  CHECK(f[0].backends.size() == 2);
  CHECK(!f[0].sources.list);
  CHECK(f[1].kind == Frontend::Kind::kPoolAddress);
  CHECK(f[1].sources.list->size() == 1);
  CHECK(f[1].backends.size() == 1);  // not that of the silent node
  here.silent.insert("a");
  CHECK(plan_frontends(s, {kSlice}, here)[1].backends.size() == 2);

  s["status"]["conditions"][0]["reason"] = "NodeAddresses";
  s["status"]["conditions"][1] = Json::parse(R"({"type":"skerry.io/PortsOfNodes","message":"81/TCP/IPv4"})");
  CHECK(plan_frontends(s, {kSlice}, here).size() == 1);  // its port was changed after the verdict
  s["status"]["conditions"][1]["message"] = "81/TCP/IPv4 80/TCP/IPv4";
  f = plan_frontends(s, {kSlice}, here);
  REQUIRE(f.size() == 2);
  CHECK(f[1].ip.str() == "192.0.2.1");
}

TEST_CASE("frontends: with both policies Local, clients in the cluster reach every pod at an outer address") {
  const auto f = plan_frontends(
      service(R"({"internalTrafficPolicy":"Local","externalTrafficPolicy":"Local","externalIPs":["192.0.2.1"]})"),
      {kSlice}, {"c"});
  REQUIRE(f.size() == 2);
  CHECK(f[0].backends.empty());
  CHECK(f[1].backends.empty());
  CHECK(f[1].inside.size() == 2);
}

TEST_CASE("frontends: clients in the cluster reach a Gateway on their own node, unless it is no endpoint") {
  Json front = service(R"({"type":"NodePort","externalTrafficPolicy":"Local",
    "ports":[{"name":"http","port":80,"nodePort":30080,"protocol":"TCP"}]})");
  CHECK(plan_frontends(front, {kSlice}, {"b"}).back().inside.size() == 2);
  front["metadata"]["labels"]["skerry.io/of-gateway"] = "true";
  CHECK(plan_frontends(front, {kSlice}, {"b"}).back().inside ==
        std::vector<Backend>{{IpAddress::v4(0x0a2a0105), 8080}});
  CHECK(plan_frontends(front, {kSlice}, {"c"}).back().inside.size() == 2);
}
