#include "node/replication/divergence.h"

#include <doctest/doctest.h>

namespace skerry::replication {
namespace {

TEST_CASE("divergence: a primary without a history is admitted only after a rollback of Skerry") {
  constexpr Era kCheckpoint = first_era_of(2) + 9;
  CopyState own{.record = {.version = 5, .term = 2, .copies = {{"a", "id-a", "a:1", true}}},
                .lineage = 1,
                .checkpoint = kCheckpoint};
  own.record.lineage = 1;
  own.record.formatted = own.is_history_shared = true;
  own.history.begin_generation("own");
  own.history.acknowledged = own.history.generations.back();
  const auto loses_to = [&](Era checkpoint, const History& history = {}) {
    const std::string payload = history.encode();
    return would_lose_writes_to(
        {.type = MessageType::kHello, .term = 2, .lineage = 1, .era = checkpoint, .payload = payload}, own, "a");
  };
  CHECK_FALSE(loses_to(kCheckpoint));
  CHECK_FALSE(loses_to(kCheckpoint + 1));
  CHECK(loses_to(kCheckpoint - 1));
  CHECK(loses_to(first_era_of(3)));
  CHECK(loses_to(kCheckpoint, History{{7}, 7}));

  own.record.copies[0].in_sync = false;
  CHECK(loses_to(kCheckpoint));
  own.is_history_shared = false;  // As during a rolling upgrade.
  CHECK_FALSE(loses_to(first_era_of(3)));
}

}  // namespace
}  // namespace skerry::replication
