#include "app/server/datastore_probe.h"

#include <doctest/doctest.h>

#include "delivery/alerts/alert.h"
#include "kube/health/cluster.h"

namespace skerry::app {

TEST_CASE("datastore probe: a voter that has been dropped from the list of servers is still down") {
  raft::Members members;
  for (const raft::Kind kind :
       {raft::Kind::kVoter, raft::Kind::kVoter, raft::Kind::kVoter, raft::Kind::kWitness, raft::Kind::kLearner}) {
    raft::Member& member = members.emplace_back();
    member.id = members.size();
    member.name = "m" + std::to_string(member.id);
    member.kind = kind;
  }
  Json result;
  add_member_faults(result, members, 1, {{.name = "m2", .addresses = "192.0.2.2", .member = "2", .serves = false}});
  const health::Causes causes = health::member_causes(result);
  REQUIRE(causes.size() == 2);
  CHECK(causes[0].reason + " " + causes[0].name == "ServerDown m3");
  CHECK(causes[1].name == "m2");
}

TEST_CASE("datastore probe: the leader's limit decides whether the store is full, and a full hub raises an alert") {
  const auto probe = [](int64_t own_mib, int64_t leader_mib) {
    Json result = Json::object();
    add_shortage(result, {.bytes_stored = 19 << 20, .limit_bytes = own_mib << 20},
                 {{.name = "other", .addresses = "192.0.2.1", .store_limit = 1 << 20},
                  {.name = "leader", .addresses = "192.0.2.2", .leads = true, .store_limit = leader_mib << 20}});
    return result;
  };
  const auto summary = [](const Json& result) {
    return health::shortage_cause(result).value_or(health::Cause()).summary;
  };
  CHECK(summary(probe(16, 64)).empty());
  CHECK(summary(probe(64, 20)) == "The datastore is nearly full");
  CHECK(summary(probe(64, 19)) == "The datastore is full");
  CHECK(summary(probe(16, 0)) == "The datastore is full");  // The leader is of an earlier release.
  CHECK_FALSE(alerts::evaluate_datastore(probe(64, 20), WallTime()));
  CHECK(alerts::evaluate_datastore(probe(64, 19), WallTime()));

  Json on_full_disk = Json::object();
  add_shortage(on_full_disk, {.short_of_disk = true}, {});
  CHECK(summary(on_full_disk) == "The datastore's disk is full");
}

}  // namespace skerry::app
