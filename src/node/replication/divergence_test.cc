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
  own.history.acknowledged = own.history.generations.back().number;
  const auto loses_to = [&](Era checkpoint, const History& history = {}) {
    const std::string payload = history.encode();
    return would_lose_writes_to(
        {.type = MessageType::kHello, .term = 2, .lineage = 1, .era = checkpoint, .payload = payload}, own, "a");
  };
  CHECK_FALSE(loses_to(kCheckpoint));
  CHECK_FALSE(loses_to(kCheckpoint + 1));
  CHECK(loses_to(kCheckpoint - 1));
  CHECK(loses_to(first_era_of(3)));
  CHECK(loses_to(kCheckpoint, History{{{.number = 7}}, 7}));

  own.record.copies[0].in_sync = false;
  CHECK(loses_to(kCheckpoint));
  own.is_history_shared = false;  // As during a rolling upgrade.
  CHECK_FALSE(loses_to(first_era_of(3)));
}

TEST_CASE("divergence: a replaced copy's last write is confirmed only by a history that has it") {
  const auto stepped = [](CopyState state, uint32_t id) {
    state.history.apply_step(state.history.next_step(id, true).value());
    return state;
  };
  const CopyState image{.history = {{{.number = 7}}, 7}};
  const CopyState replaced = stepped(image, 1);
  const std::string write = last_write_of(replaced);
  CHECK(has_write(replaced, write));
  CHECK(has_write(stepped(replaced, 2), write));
  CHECK_FALSE(has_write(image, write));
  CHECK_FALSE(has_write(stepped(image, 3), write));
  CHECK_FALSE(has_write(replaced, "not a history"));
  CHECK_FALSE(has_write({.history = replaced.history, .scrub = {.damaged_blocks = 1}}, write));
  CHECK_FALSE(has_write({.history = replaced.history, .has_unproven_blocks = true}, write));
}

}  // namespace
}  // namespace skerry::replication
