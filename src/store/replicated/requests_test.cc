#include "store/replicated/requests.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::replica;

TEST_CASE("requests: when a caller is answered, and when a write goes to the next leader") {
  const Fate::Answer granted{{2, 10, 100}, int64_t{100}}, refused{{2, 10, 100}, Error(Reason::kConflict, "changed")};
  const Progress there{{2, 10, 100}, 2}, next_leader{{3, 12, 200}, 3};
  const struct {
    std::string what;
    Fate fate;
    Progress progress;
    Verdict verdict;
  } cases[] = {
      {"not sent", {true}, next_leader, Verdict::kWait},
      {"no answer", {true, 2}, there, Verdict::kWait},
      {"answered", {true, 2, refused}, there, Verdict::kAnswered},
      {"the cause is not applied", {true, 2, refused}, {{2, 9, 100}, 2}, Verdict::kWait},
      {"a heartbeat is not applied", {false, 2, granted}, {{2, 10, 99}, 2}, Verdict::kWait},
      {"the listener does not know", {false, 2, granted}, {{2, 10, 100}, 2, true}, Verdict::kWait},
      {"another entry may have that index", {true, 2, refused}, {{3, 10, 100}, 2}, Verdict::kWait},
      {"the cause may be lost", {true, 2, refused}, next_leader, Verdict::kSendAnew},
      {"an entry came by", {true, 2, {}, 101, 10}, there, Verdict::kApplied},
      {"and is being told", {true, 2, {}, 101, 11}, there, Verdict::kWait},
      {"it never will", {true, 2}, next_leader, Verdict::kSendAnew},
      {"it may be in a snapshot", {true, 2, {}, 0, 0, true}, next_leader, Verdict::kUnknown},
      {"but it was refused", {true, 2, refused, 0, 0, true}, next_leader, Verdict::kSendAnew},
      {"a barrier loses nothing", {false, 2, {}, 0, 0, true}, next_leader, Verdict::kSendAnew},
      {"a heartbeat of a leader that may be none", {true, 2, {}, 100}, there, Verdict::kWait},
      {"the next has kept it", {true, 2, {}, 100}, next_leader, Verdict::kApplied},
      {"or perhaps not", {true, 2, {}, 100, 0, true}, next_leader, Verdict::kUnknown},
  };
  for (const auto& each : cases) CHECK_MESSAGE(verdict_on(each.fate, each.progress) == each.verdict, each.what);
}
