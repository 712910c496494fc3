#include "store/raft/divergence.h"

#include <doctest/doctest.h>

#include "store/raft/frames.h"

namespace skerry::raft {
namespace {

TEST_CASE("raft divergence: a log that was read from disk refuses only leaders with another committed history") {
  // The entries 3 to 6 have the terms 2, 4, 4 and 4. Those up to 4 are known to be committed.
  LogBatch batch;
  batch.head = LogHead{1, 7, 4, 0, 2, 1, false, {{1, "a", "a:1", Kind::kVoter, false, ""}}};
  batch.first = 3;
  for (const uint64_t term : {2U, 4U, 4U, 4U})
    batch.entries.push_back({term, LogEntry::Type::kCommand, make_bytes("x")});
  batch.committed = 4;
  std::vector<LogPlace> places;
  Log stored;
  REQUIRE(replay_frames(encode_frame(batch, {1, 9, 0}, 0, places), 1, 9, stored));
  REQUIRE(stored.end_replay());

  const uint64_t same = fingerprint_at(stored, 5);
  const struct {
    const char* what;
    bool diverges;
    uint64_t term;
    EntryId previous;
    const char* entry = nullptr;
    uint64_t fingerprint = 0;
    EntryId applied{};
  } cases[] = {
      {"a leader that is ahead", false, 5, {9, 5}},
      {"a repeated entry", false, 4, {5, 4}, "x", same},
      {"an uncommitted entry is replaced", false, 5, {4, 4}, "y"},
      {"a deposed leader", false, 3, {3, 2}, "y"},
      {"a committed entry is replaced", true, 5, {3, 2}, "y"},
      {"an applied entry is replaced", true, 5, {4, 4}, "y", 0, {5, 4}},
      {"a longer log without the committed term", true, 5, {9, 3}},
      {"a later term before the base", true, 5, {1, 5}},
      {"a term that was used twice", true, 4, {4, 4}, "y"},
      {"the same, in a heartbeat", true, 4, {5, 4}, nullptr, same + 1},
  };
  for (const auto& each : cases) {
    Message append;
    append.term = each.term;
    append.index = each.previous.index;
    append.log_term = each.previous.term;
    append.offset = each.fingerprint;
    if (each.entry) append.entries.push_back({each.term, LogEntry::Type::kCommand, make_bytes(each.entry)});
    CAPTURE(std::string(each.what));
    CHECK(proves_divergence(append, stored, each.applied) == each.diverges);
  }
}

}  // namespace
}  // namespace skerry::raft
