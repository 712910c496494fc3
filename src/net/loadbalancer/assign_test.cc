#include "net/loadbalancer/assign.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::balancer;

namespace {

const std::vector<IpRange> kInternal = {*IpRange::parse("10.42.0.0/16")};
const std::vector<Machine> kMachines = {{"a", {*IpAddress::parse("192.0.2.1"), *IpAddress::parse("fd00::1")}},
                                        {"b", {*IpAddress::parse("192.0.2.2"), *IpAddress::parse("198.51.100.2")}},
                                        {"down", {*IpAddress::parse("192.0.2.3")}, false}};

// Services, the oldest first, each as a patch of a plain one.
std::vector<Candidate> candidates_of(const std::vector<const char*>& patches) {
  std::vector<Candidate> all;
  for (const char* patch : patches) {
    Json service = *json::parse_yaml(
        "{metadata: {namespace: shop}, spec: {type: LoadBalancer, clusterIPs: [10.43.0.9], ports: [{port: 80}]}}");
    service["metadata"]["creationTimestamp"] = std::to_string(all.size());
    service.merge_patch(*json::parse_yaml(patch));
    all.push_back({service, {"a"}});
  }
  return all;
}

// Decides and writes the status; tells the addresses or the reason of each.
std::string settle(std::vector<Candidate>& all, const char* pools) {
  const auto decided =
      assign(all, kMachines, parse_pools(*json::parse_yaml(pools), kInternal), {{"TCP", 22, 22, "ssh"}});
  std::string told;
  for (size_t i = 0; i < all.size(); ++i) {
    all[i].service["status"] = status_with(all[i].service, decided[i], "now");
    told += (i ? " | " : "") + (decided[i].granted() ? decided[i].message : decided[i].reason);
  }
  return told;
}

}  // namespace

TEST_CASE("assign: no Service gets a floating address, even if it asks for one") {
  const Pools pools = parse_pools(*json::parse_yaml("{default: 'addresses: [192.0.2.10-192.0.2.11]'}"), kInternal);
  const auto decided = assign(candidates_of({"{}", "{spec: {loadBalancerIP: 192.0.2.10}}"}), kMachines, pools, {},
                              {*IpAddress::parse("192.0.2.10")});
  CHECK(decided[0].message == "192.0.2.11");
  CHECK(decided[1].reason == "AddressNotAvailable");
}

TEST_CASE("assign: who gets which addresses, and the same when asked again") {
  const char* const two = "{default: 'addresses: [192.0.2.10-192.0.2.11]'}";
  const char* const both = "{spec: {clusterIPs: [10.43.0.9, 'fd00:43::9']}}";
  const struct {
    const char* pools;
    std::vector<const char*> services;
    const char* expected;
  } rows[] = {
      {"{}", {"{}", "{}"}, "192.0.2.1, 198.51.100.2 | PortTaken"},
      {"{}", {both}, "192.0.2.1, 198.51.100.2, fd00::1"},
      {"{}", {"{spec: {externalTrafficPolicy: Local}}", "{spec: {clusterIPs: ['fd00:43::9']}}"}, "192.0.2.1 | fd00::1"},
      {"{}", {"{spec: {ports: [{port: 22}]}}"}, "PortReserved"},
      {"{}", {"{spec: {loadBalancerIP: 192.0.2.254}}"}, "AddressNotAvailable"},
      {two, {"{}", "{}", "{}"}, "192.0.2.10 | 192.0.2.11 | PoolExhausted"},
      {two,
       {"{spec: {loadBalancerIP: 192.0.2.11}}", "{spec: {loadBalancerIP: 192.0.2.11}}"},
       "192.0.2.11 | AddressNotAvailable"},
      {two,
       {"{spec: {loadBalancerClass: example.com/x}}", "{spec: {loadBalancerClass: skerry.io/x}}"},
       " | NoSuchPool"},
      {two, {"{spec: {loadBalancerClass: skerry.io/nodes}}"}, "192.0.2.1, 198.51.100.2"},
      {two, {"{}", "{status: {loadBalancer: {ingress: [{ip: 192.0.2.10}]}}}"}, "192.0.2.11 | "},
      {two,
       {both, "{spec: {ipFamilyPolicy: RequireDualStack, clusterIPs: [10.43.0.8, 'fd00:43::8']}}"},
       "192.0.2.10 | PoolExhausted"},
      {"{default: 'addresses: [192.0.2.0/24, \"fd00::/64\"]'}", {both}, "192.0.2.4, fd00::2"},
      {"{x: '{addresses: [192.0.2.10], namespaces: [other]}'}",
       {"{spec: {loadBalancerClass: skerry.io/x}}", "{spec: {loadBalancerIP: 192.0.2.10}}"},
       "NoSuchPool | AddressNotAvailable"},
      {"{default: 'addresses: [10.42.7.0/24]'}", {"{}"}, "PoolNotValid"},
      {"{default: '{addresses: [192.0.2.10], namespace: [other]}'}", {"{}"}, "PoolNotValid"},
  };
  for (const auto& row : rows) {
    CAPTURE(row.pools);
    auto all = candidates_of(row.services);
    CHECK(settle(all, row.pools) == row.expected);
    const Json status = all.back().service["status"];
    CHECK(settle(all, row.pools) == row.expected);
    CHECK(all.back().service["status"] == status);
  }
}

TEST_CASE("assign: an address stays with its Service, and what another writes stays, too") {
  auto all = candidates_of({"{}", "{}"});
  const char* const pools = "{default: 'addresses: [192.0.2.10-192.0.2.11]'}";
  settle(all, pools);
  all[0].service["spec"]["loadBalancerIP"] = "192.0.2.11";
  CHECK(settle(all, pools) == "AddressNotAvailable | 192.0.2.11");
  CHECK(settle(all, "{default: '['}") == "PoolNotValid | 192.0.2.11");

  const Json foreign = *json::parse_yaml("{ingress: [{ip: 203.0.113.1}]}");
  all[1].service["status"]["loadBalancer"] = foreign;
  CHECK(settle(all, pools) == "192.0.2.11 | ");
  CHECK(all[1].service["status"] == Json{{"loadBalancer", foreign}});
}

TEST_CASE("assign: a port of the nodes stays with who has it, though an older Service comes to want it") {
  auto all = candidates_of({"{spec: {ports: [{port: 81}]}}", "{}"});
  settle(all, "{}");
  all[0].service["spec"]["ports"][0]["port"] = 80;
  CHECK(given_ports(all[0].service) == std::set<std::string>{"81/TCP/IPv4"});
  CHECK(settle(all, "{}") == "PortTaken | 192.0.2.1, 198.51.100.2");
  all[1].service["spec"]["ports"][0]["port"] = 81;
  settle(all, "{}");
  CHECK(settle(all, "{}") == "192.0.2.1, 198.51.100.2 | 192.0.2.1, 198.51.100.2");
}
