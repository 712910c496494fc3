#include "app/server/datastore_probe.h"

#include <doctest/doctest.h>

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

}  // namespace skerry::app
