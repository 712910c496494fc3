#include "net/proxy/service_table.h"

#include <doctest/doctest.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <sched.h>

#include <algorithm>
#include <random>
#include <thread>

#include "lib/base/testing/shell.h"

namespace skerry::proxy {
namespace {

NftablesOptions table_options(const char* name) {
  return {name, {*IpRange::parse("10.42.0.0/16"), *IpRange::parse("fd42::/56")}, ""};
}

Frontend cluster_ip_frontend(uint32_t service, const std::vector<uint32_t>& pods, bool v4 = true) {
  Frontend f;
  f.ip = IpAddress::parse(v4 ? "10.43.0.0" : "fd43::")->plus(service + 1);
  f.port = 80;
  for (const uint32_t pod : pods)
    f.backends.push_back({IpAddress::parse(v4 ? "10.42.0.0" : "fd42::")->plus(pod), 8080});
  return f;
}

std::vector<Frontend> random_frontends(uint32_t service, std::mt19937& random) {
  std::vector<Frontend> frontends;
  for (const bool v4 : {true, false}) {
    if (random() % 4 == 0) continue;
    std::vector<uint32_t> pods;
    const bool is_large = random() % 16 == 0;
    for (uint32_t pod = 2; pod < (is_large ? 40 : 8); pod++)
      if (is_large || random() % 4 == 0) pods.push_back(pod);
    Frontend f = cluster_ip_frontend(service, pods, v4);
    f.protocol = random() % 4 == 0 ? IPPROTO_UDP : IPPROTO_TCP;
    f.affinity_s = random() % 4 == 0 ? 60 : 0;
    frontends.push_back(f);
    if (!v4 || random() % 2 == 0) continue;
    f.kind = random() % 2 == 0 ? Frontend::Kind::kPoolAddress : Frontend::Kind::kNodeAddress;
    f.ip = IpAddress::parse("192.0.2.1")->plus(service);
    if (random() % 2 == 0)
      f.sources.list = std::make_shared<std::vector<IpRange>>(1, IpRange(f.ip, 8 + static_cast<int>(random() % 2)));
    frontends.push_back(f);
  }
  return frontends;
}

std::string run_nft(const std::string& arguments) {
  return test_support::shell_output("PATH=$PATH:/usr/sbin; nft " + arguments + " 2>&1 || true");
}

// Its chains, each with its rules in order, and its sets, each with its elements sorted.
std::string listed_table(const std::string& name) {
  const Json listing = json::parse_json(run_nft("-j list table inet " + name)).value_or(Json());
  std::map<std::string, std::string> parts;
  for (const Json& entry : json::list_of(listing, "nftables")) {
    Json object = entry.front();
    if (!object.contains("table")) continue;
    for (const char* field : {"table", "handle"}) object.erase(field);
    if (object.contains("elem"))
      std::ranges::sort(object["elem"].get_ref<Json::array_t&>(), {}, [](const Json& e) { return e.dump(); });
    parts[json::str(object, "chain", json::str(object, "name"))] += object.dump();
  }
  std::string all;
  for (const auto& entry : parts) all += entry.second + "\n";
  return all;
}

void compare_with_whole_table(network::Netlink& netlink, const ServiceTable& changed) {
  ServiceTable fresh(table_options("whole"));
  for (const auto& [service, frontends] : changed.services()) fresh.set(service, frontends);
  REQUIRE(network::update_table(netlink, fresh.take_whole(), nullptr).has_value());
  const std::string expected = listed_table("whole");
  REQUIRE(expected.find("hairpins4") != std::string::npos);
  CHECK(listed_table("changed") == expected);
}

}  // namespace

TEST_CASE("service table: after random changes the kernel has the table made from nothing, and nft reads it back") {
  std::thread([] {
    if (unshare(CLONE_NEWNET) != 0 || !run_nft("list ruleset").empty()) {
      MESSAGE("skipped: needs root and nft");
      return;
    }
    network::Netlink netlink = *network::Netlink::open(NETLINK_NETFILTER);
    ServiceTable table(table_options("changed"));
    REQUIRE(network::update_table(netlink, table.take_whole(), nullptr).has_value());
    std::mt19937 random(1);
    for (int step = 1; step <= 200; step++) {
      CAPTURE(step);
      for (int i = 0; i <= step % 3; i++) {
        const auto service = static_cast<uint32_t>(random() % 6);
        table.set("a/s" + std::to_string(service), random_frontends(service, random));
      }
      const Status changed = network::change_table(netlink, table.take_change());
      REQUIRE_MESSAGE(changed.has_value(), (changed ? "" : changed.error().message));
      if (step % 20 == 0) compare_with_whole_table(netlink, table);
    }
    CHECK(run_nft("list table inet changed | sed s/changed/copy/ | nft -f -") == "");
  }).join();
}

TEST_CASE("service table: a change of one endpoint writes the same few elements among 100 and 10,000 Services") {
  for (const uint32_t count : {100U, 10'000U}) {
    ServiceTable table(table_options("t"));
    for (uint32_t n = 0; n < count; n++) table.set(std::to_string(n), {cluster_ip_frontend(n, {2 * n, 2 * n + 1})});
    table.take_whole();
    table.set("7", {cluster_ip_frontend(7, {14, 60'000})});
    const network::TableChange change = table.take_change();
    CHECK(change.before.chains.size() + change.before.sets.size() + change.now.chains.size() + change.now.sets.size() ==
          0);
    for (const std::vector<network::Set>& sets : {change.removed, change.added}) {
      REQUIRE(sets.size() == 2);  // the hairpins and the backends
      CHECK(sets[0].elements.size() + sets[1].elements.size() == 2);
    }
  }
}

TEST_CASE("service table: a change behind a node port writes that port's chain and no other") {
  const auto with_node_port = [](uint32_t service, uint32_t pod) {
    std::vector<Frontend> frontends(2, cluster_ip_frontend(service, {pod}));
    frontends[1].kind = Frontend::Kind::kNodePort;
    frontends[1].ip = IpAddress::v4(0);
    frontends[1].port = static_cast<uint16_t>(30'000 + service);
    return frontends;
  };
  ServiceTable table(table_options("t"));
  for (uint32_t n = 0; n < 100; n++) table.set(std::to_string(n), with_node_port(n, n));
  table.take_whole();
  table.set("7", with_node_port(7, 500));
  const network::TableChange change = table.take_change();
  REQUIRE(change.now.chains.size() == 1);
  CHECK(change.now.chains[0].name == "s-0.0.0.0-6-30007");
}

}  // namespace skerry::proxy
