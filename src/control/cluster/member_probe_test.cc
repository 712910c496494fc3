#include "control/cluster/member_probe.h"

#include <doctest/doctest.h>

#include "control/cluster/roll_call.h"
#include "store/replicated/testing.h"

namespace skerry::app {
namespace {

TEST_CASE("member probe: only a new heartbeat shows that a server serves") {
  replica::testing::Cluster c;
  c.found(1);
  store::Store& datastore = c[c.leader()];
  const auto beat = [&](uint16_t id) {
    const KnownServer server{"server", "192.0.2.1", id, std::to_string(id)};
    store::Transaction write;
    write.operations.push_back({store::Operation::Kind::kPut, server.key(), make_bytes(server.value())});
    return datastore.commit(std::move(write)).value();
  };
  const int64_t revision = beat(2);
  beat(30);
  CHECK(without_heartbeat({2, 30, 4}, datastore, revision, c.clock, milliseconds(0)) == std::set<raft::MemberId>{2, 4});
}

}  // namespace
}  // namespace skerry::app
