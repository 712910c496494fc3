#include "control/cluster/witness_member.h"

#include <doctest/doctest.h>

namespace skerry::app {
namespace {

TEST_CASE("witness: one on the host of a server gets a warning") {
  const auto warnings_with = [](const std::string& address) {
    return witness_warnings({}, {{1, "north", "192.0.2.1:6444", raft::Kind::kVoter, false, ""},
                                 {2, "south", "192.0.2.2:6444", raft::Kind::kVoter, false, ""},
                                 {3, "witness", address, raft::Kind::kWitness, false, ""}});
  };
  CHECK(warnings_with("192.0.2.3:6445").empty());
  CHECK(warnings_with("/mnt/nas").empty());
  const std::vector<std::string> warnings = warnings_with("192.0.2.2:6445");
  REQUIRE(warnings.size() == 1);
  CHECK(warnings[0].contains("on the host of south"));
}

}  // namespace
}  // namespace skerry::app
