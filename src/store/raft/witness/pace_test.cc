#include "store/raft/witness/pace.h"

#include <doctest/doctest.h>

namespace skerry::raft::witness {
namespace {

// A leader that writes an entry every 10 ms, and a follower whose disk is `behind` by so many.
struct Pair {
  MonoTime now = MonoTime() + seconds(1000);
  Pace pace{now, milliseconds(350)};
  Progress progress{1, 0, {}};

  // For `time`, or until the need for the witness changes; how long it was.
  int64_t run(milliseconds time, bool answers, uint64_t behind = 0, bool writes = true) {
    const bool before = needed();
    const MonoTime begin = now;
    while (now - begin < time && needed() == before) {
      now += milliseconds(10);
      progress.synced += writes;
      if (answers) progress.heard = now;
      if (answers && progress.synced > progress.copied + behind) progress.copied = progress.synced - behind;
      pace.see(now, progress);
    }
    return std::chrono::duration_cast<milliseconds>(now - begin).count();
  }
  bool needed() const { return pace.needed_since().has_value(); }
};

TEST_CASE("pace: a follower that keeps up, if a little behind, needs no witness") {
  Pair pair;
  CHECK(pair.run(seconds(60), true, 20) == 60'000);
}

TEST_CASE(
    "pace: a silent follower is given up after the patience, with writes or without, and sooner by a new leader") {
  for (const bool writes : {false, true}) {
    Pair pair;
    pair.run(seconds(1), true);
    CHECK(pair.run(seconds(5), false, 0, writes) == 360);
  }
  CHECK(Pair().run(seconds(5), false) == 90);
}

TEST_CASE("pace: so is one that answers, but whose disk is slow, until it has caught up") {
  Pair pair;
  pair.run(seconds(1), true);
  CHECK(pair.run(seconds(5), true, 100) < 400);
  CHECK(pair.run(seconds(60), true, 100) == 60'000);
  CHECK(pair.run(seconds(5), true) < 200);
}

TEST_CASE("pace: one that comes and goes is trusted later each time, and soon again after a quiet minute") {
  Pair pair;
  auto go_and_come = [&] {
    pair.run(seconds(5), false);
    return pair.run(seconds(100), true);
  };
  CHECK(go_and_come() == 110);
  CHECK(go_and_come() == 210);
  CHECK(go_and_come() == 410);
  pair.run(seconds(61), true);
  CHECK(go_and_come() == 110);
}

}  // namespace
}  // namespace skerry::raft::witness
