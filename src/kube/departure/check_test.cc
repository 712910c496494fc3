#include "kube/departure/check.h"

#include <doctest/doctest.h>

namespace skerry::departure {
namespace {

// One letter for each of upgrade, drain, uninstall and replace of "a": refused, warned of, or "-".
std::string outcomes(const Cluster& cluster) {
  std::string letters;
  for (const Action action : {Action::kUpgrade, Action::kDrain, Action::kUninstall, Action::kReplace}) {
    const Verdict verdict = check(cluster, "a", action);
    letters += !verdict.allows() ? 'R' : verdict.warnings.empty() ? '-' : 'w';
  }
  return letters;
}

TEST_CASE("departure: the last backup peer of a node that is down") {
  Cluster cluster{.nodes = {{"a"}, {.name = "b", .backup_peers = {"a", "c"}}, {"c", false}}};
  CHECK(outcomes(cluster) == "----");
  cluster.nodes[1].ready = false;
  CHECK(outcomes(cluster) == "-wR-");
  cluster.nodes[2].ready = true;
  CHECK(outcomes(cluster) == "----");
}

TEST_CASE("departure: the last usable copy keeps its machine") {
  Cluster cluster{.nodes = {{"a"}, {"b"}}, .volumes = {{"pv", "shop/data", {}}}};
  api::replication::Record& record = cluster.volumes[0].record;
  record.formatted = true;
  record.copies = {{.node = "a", .in_sync = true}, {.node = "b", .in_sync = true}};
  CHECK(outcomes(cluster) == "----");

  SUBCASE("the other is stale") {
    record.copies[1].in_sync = false;
    CHECK(outcomes(cluster) == "RRRR");
    CHECK(check(cluster, "a", Action::kDrain).why_not() ==
          "Node a has the last in-sync copy of claim shop/data. Wait until a copy on b is online and in sync.");
    CHECK(check(cluster, "b", Action::kReplace).allows());
    record.formatted = false;
    CHECK(outcomes(cluster) == "----");
  }
  SUBCASE("the other is listed as in sync, but cannot be used") {
    SUBCASE("not ready") { cluster.nodes[1].ready = false; }
    SUBCASE("a server that has just died") { cluster.voters = {{"b", false}}; }
    SUBCASE("an agent that has just died") {
      cluster.responds = [](const std::string&) { return false; };
    }
    SUBCASE("failed") { record.copies[1].problem = "I/O error"; }
    SUBCASE("deleted") { cluster.nodes[1].name = "c"; }
    CHECK(outcomes(cluster) == "wRRR");
  }
  SUBCASE("the record is from a restored datastore") {
    cluster.volumes[0].is_unconfirmed = true;
    CHECK(outcomes(cluster) == "wwRR");
  }
  SUBCASE("there is no other") {
    record.copies.pop_back();
    CHECK(outcomes(cluster) == "wwRR");
    cluster.nodes.pop_back();
    CHECK(outcomes(cluster) == "---R");
  }
}

TEST_CASE("departure: nodes are probed once, and only until one can take over") {
  const FloatingAddress floating{IpAddress::parse("10.0.0.9").value_or(IpAddress())};
  Cluster cluster{.nodes = {{"a"}, {"b"}, {"c"}, {"d"}}, .addresses = {floating, floating}};
  std::string probed;
  cluster.responds = [&](const std::string& node) {
    probed += node;
    return node != "b";
  };
  CHECK(check(cluster, "a", Action::kDrain).allows());
  CHECK(probed == "bc");
  cluster.nodes.resize(2);
  CHECK(check(cluster, "a", Action::kDrain).why_not().ends_with("Bring back b. There is no answer from b."));
}

TEST_CASE("departure: a voter stays while the quorum needs it") {
  CHECK(outcomes({.voters = {{"a"}}}) == "----");
  CHECK(outcomes({.voters = {{"a"}, {"b"}}}) == "wwR-");
  CHECK(outcomes({.voters = {{"a"}, {"b"}, {"c"}}}) == "----");
  CHECK(outcomes({.voters = {{"a"}, {"b"}, {"c", false}}}) == "RRR-");
  CHECK(outcomes({.voters = {{"a", false}, {"b"}, {"c"}}}) == "----");
  CHECK(outcomes({.voters = {{"b"}, {"c"}, {"d", false}}}) == "----");
  CHECK(outcomes({.voters = {{"a"}, {"b"}, {"c"}, {"d", false}}}) == "RRR-");
  CHECK(outcomes({.voters = {{"a"}, {"b"}, {"c"}, {"d"}, {"e", false}}}) == "----");
  CHECK(check({.voters = {{"a"}, {"b", false}}}, "a", Action::kDrain).why_not().ends_with("Bring back b."));
}

TEST_CASE("departure: a floating address needs another holder on its LAN") {
  const auto node = [](const char* name, uint32_t address) {
    return Node{.name = name, .addresses = {IpAddress::v4(address)}};
  };
  Cluster cluster{.nodes = {node("a", 0x0a000001), node("b", 0x0a000002), node("far", 0x0a000101)},
                  .addresses = {{IpAddress::v4(0x0a0000c8)}}};
  CHECK(outcomes(cluster) == "----");
  cluster.nodes[1].ready = false;
  CHECK(outcomes(cluster) == "-RR-");
  cluster.nodes[1].balances = false;
  CHECK(outcomes(cluster) == "-ww-");
  cluster.addresses[0].held_by_servers = true;
  CHECK(outcomes(cluster) == "----");
}

}  // namespace
}  // namespace skerry::departure
