#include "store/store/room.h"

#include <doctest/doctest.h>

using namespace skerry::store;

TEST_CASE(
    "room: what frees space is always accepted, the cluster's own small updates for a while, all else only where there "
    "is room") {
  struct Row {
    const char* name;
    Growth growth;
    bool ample, scarce, used_up;
  };
  const Row rows[] = {
      {"deletion", {.bytes = -2000, .deletes = true}, true, true, true},
      {"the mark of a deletion that waits", {.bytes = 90, .deletes = true}, true, true, true},
      {"an update that shrinks", {.bytes = -1}, true, true, true},
      {"a heartbeat", {.bytes = 0}, true, true, true},
      {"a status", {.bytes = 400, .keeps_going = true}, true, true, false},
      {"a small update by anybody", {.bytes = 400}, true, false, false},
      {"a large update", {.bytes = 100'000, .keeps_going = true}, true, false, false},
      {"a new object", {.bytes = 400, .creates = true, .keeps_going = true}, true, false, false},
  };
  for (const Row& row : rows) {
    CAPTURE(row.name);
    CHECK(is_admitted(Space::kAmple, row.growth) == row.ample);
    CHECK(is_admitted(Space::kScarce, row.growth) == row.scarce);
    CHECK(is_admitted(Space::kUsedUp, row.growth) == row.used_up);
  }
  CHECK(space_of(1000, 0) == Space::kAmple);
  CHECK(space_of(1000, 1000) == Space::kAmple);
  CHECK(space_of(1001, 1000) == Space::kScarce);
  CHECK(space_of(1100, 1000) == Space::kScarce);
  CHECK(space_of(1101, 1000) == Space::kUsedUp);
}
