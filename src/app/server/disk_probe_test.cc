#include "app/server/disk_probe.h"

#include <doctest/doctest.h>

#include "app/server/datastore_probe.h"
#include "kube/health/cluster.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::app {

TEST_CASE("disk probe: it writes every 15 minutes, and at most once a minute on request") {
  const auto writes_in = [](seconds duration, bool is_requested) {
    const test_support::TempDir directory;
    DiskProbe probe(directory / "probe");
    std::string block;
    int writes = 0;
    for (seconds time(0); time < duration; time += seconds(15)) {
      REQUIRE(probe.run(MonoTime(time), is_requested));
      const std::string stored = os::read_file(directory / "probe").value();
      writes += std::exchange(block, stored) != stored;
    }
    CHECK(block.size() == 4096);
    return writes;
  };
  CHECK(writes_in(seconds(3600), false) == 4);
  CHECK(writes_in(seconds(300), true) == 5);
}

TEST_CASE("disk probe: a voter that has been dropped from the list of servers is still down") {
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
  REQUIRE(causes.size() == 1);
  CHECK(causes[0].reason + " " + causes[0].name == "ServerDown m3");
  CHECK(health::member_causes(result, true).at(1).name == "m2");
}

}  // namespace skerry::app
