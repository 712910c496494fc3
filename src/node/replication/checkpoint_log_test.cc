#include "node/replication/checkpoint_log.h"

#include <doctest/doctest.h>

namespace skerry::replication {
namespace {

CheckpointLog continued(CheckpointLog log, uint64_t checkpoints, std::string_view seed = "") {
  for (uint64_t i = 0; i < checkpoints; ++i) log.append(log.last() + 1, seed);
  return log;
}

Era last_common_checkpoint(CheckpointLog one, const CheckpointLog& other) {
  one.truncate_to_common(other);
  return one.last();
}

TEST_CASE("checkpoint log: eras that a restored machine uses again are not common") {
  const CheckpointLog image = continued({}, 64);
  for (uint64_t lost = 0; lost < 10; ++lost)
    for (uint64_t later = 0; later < 10; ++later)
      CHECK(last_common_checkpoint(continued(image, lost, "lost"), continued(image, later, "restored")) == 64);
}

TEST_CASE("checkpoint log: a returning copy compares at most twice the time of its absence") {
  for (const uint64_t age : {1, 100, 255, 256, 1023}) {
    const CheckpointLog absent = continued({}, age);
    CheckpointLog primary = absent;
    for (uint64_t missed = 1; missed < 600; ++missed) {
      primary = continued(primary, 1);
      const Era common = last_common_checkpoint(absent, primary);
      REQUIRE(age - common <= (missed < 4 ? 0 : missed));
      REQUIRE(last_common_checkpoint(primary, absent) == common);
    }
    CHECK(primary.encode().size() < 600);
  }
}

TEST_CASE("checkpoint log: a checkpoint of an earlier version counts only up to the upgrade") {
  const CheckpointLog upgraded = continued(CheckpointLog(10), 20);
  CHECK(last_common_checkpoint(upgraded, CheckpointLog::decode("", 9).value()) == 9);
  CHECK(last_common_checkpoint(upgraded, CheckpointLog::decode("", 30).value()) == 10);
}

TEST_CASE("checkpoint log: it is decoded as it was encoded, and a truncated one is refused") {
  const CheckpointLog log = continued(CheckpointLog(10), 20);
  CHECK(CheckpointLog::decode(log.encode(), 0).value() == log);
  CHECK_FALSE(CheckpointLog::decode(log.encode().substr(8), 0));
}

}  // namespace
}  // namespace skerry::replication
