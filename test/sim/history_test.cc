#include "history.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <random>
#include <sstream>

using namespace skerry::sim;

namespace {

std::string verdict(const std::string& lines) {
  std::vector<Call> history;
  std::istringstream in(lines);
  for (std::string line; std::getline(in, line, ';');) {
    const auto call = call_of_line("c " + line);
    REQUIRE_MESSAGE(call, line);
    history.push_back(*call);
  }
  return find_anomaly(history).value_or("");
}

// A store that is right, and clients whose calls overlap and lose their answers.
class TrueStory {
 public:
  explicit TrueStory(uint64_t seed) : dice_(seed) {
    for (int i = 0; i < 150; ++i) step(1000 + 10 * i);
  }
  std::vector<Call> history;

 private:
  int64_t roll(uint64_t bound) { return static_cast<int64_t>(dice_() % bound); }

  void step(Time now) {
    Call call{"c", Call::Kind::kWrite, Call::End::kDone, now - roll(40), now + roll(40), "k" + std::to_string(roll(2))};
    const int64_t what = roll(10);
    if (what < 6) {
      write(call, now);
    } else if (what < 9) {
      call.kind = what == 8 ? Call::Kind::kList : Call::Kind::kGet;
      if (what == 8) call.key.clear(), call.revision = revision_;
      for (const auto& [key, sight] : state_)
        if (what == 8 || key == call.key) call.seen.push_back(sight), known_[key] = sight.revision;
    } else {
      call.kind = Call::Kind::kWatch;
      call.key.clear();
      call.expected = std::max<int64_t>(0, revision_ - roll(4));
      call.revision = revision_;
      for (const Sight& change : log_)
        if (change.revision > call.expected) call.seen.push_back(change);
    }
    history.push_back(call);
  }

  void write(Call& call, Time now) {
    const int64_t how = roll(4), current = state_.contains(call.key) ? state_[call.key].revision : 0;
    call.expected = how == 0 ? 0 : how == 1 ? Call::kAny : known_[call.key];
    call.value = how == 3 && call.expected > 0 ? 0 : ++values_;
    const bool unknown = roll(4) == 0, holds = call.expected == Call::kAny || call.expected == current;
    call.end = unknown ? Call::End::kUnknown : holds ? Call::End::kDone : Call::End::kConflict;
    if (!holds || (unknown && roll(2) == 0)) return;
    log_.push_back({call.key, call.value, ++revision_, now});
    if (call.value == 0) state_.erase(call.key);
    else state_[call.key] = log_.back();
    if (!unknown && (call.value != 0 || roll(2) == 0)) call.revision = revision_;
    if (!unknown && call.value != 0) known_[call.key] = revision_;
  }

  std::mt19937_64 dice_;
  int64_t revision_ = 0, values_ = 0;
  std::map<std::string, Sight> state_;
  std::map<std::string, int64_t> known_;
  std::vector<Sight> log_;
};

}  // namespace

// KIND END BEGUN DONE KEY VALUE EXPECTED REVISION, then KEY VALUE REVISION AT of what was seen.
TEST_CASE("history: what one store could have answered is accepted, and nothing else") {
  const std::string made = "write done 0 10 a 1 0 5;", changed = made + "write done 20 30 a 2 5 6;";
  const struct {
    std::string lines, says;
  } cases[] = {
      {changed + "get done 40 50 a 0 0 0  a 2 6 0", ""},
      {changed + "get done 25 50 a 0 0 0  a 1 5 0", ""},
      {changed + "get done 40 50 a 0 0 0  a 1 5 0", "a read is old"},
      {changed + "get stale 40 50 a 0 0 0  a 1 5 0", ""},
      {changed + "get stale 40 50 a 0 0 0  a 3 7 0", "nobody wrote 3"},
      {changed + "get stale 11 12 a 0 0 0  a 2 6 0", "a read is old"},  // before it was written
      {made + "get done 40 50 a 0 0 0", "a write is lost"},
      // Each read overlaps the write, but the second goes back behind the first; so it does by way of another key.
      {changed + "get done 21 22 a 0 0 0  a 2 6 0; get done 23 24 a 0 0 0  a 1 5 0", "a read is old"},
      {changed + "write done 20 30 b 3 0 7; get done 21 22 b 0 0 0  b 3 7 0; get done 23 24 a 0 0 0  a 1 5 0",
       "a read is old"},
      {changed + "write done 20 30 a 3 5 7", "its condition does not hold"},
      {made + "write done 20 30 a 2 0 6", "its condition does not hold"},
      {made + "write done 20 30 b 2 0 4", "a write has revision 4"},
      {made + "write done 0 30 b 2 0 5", "used twice"},
      {made + "write done 20 30 a 2 -1 6; get done 40 50 a 0 0 0  a 2 7 0", "one write is there as"},
      {changed + "write conflict 25 40 a 3 5 0", ""},
      {made + "write conflict 25 40 a 3 5 0", "a conflict has no cause"},
      {made + "write conflict 25 40 a 3 5 0; write done 50 60 a 2 5 6", "a conflict has no cause"},
      {made + "write refused 20 30 a 2 5 0; get done 40 50 a 0 0 0  a 2 6 0", "was refused is there"},
      // Nobody knows: it may take place late or never, but not be taken back.
      {made + "write unknown 20 30 a 2 5 0; get done 40 50 a 0 0 0  a 1 5 0; get done 60 70 a 0 0 0  a 2 6 0", ""},
      {made + "write unknown 20 30 a 2 5 0; get done 40 50 a 0 0 0  a 2 6 0; get done 60 70 a 0 0 0  a 1 5 0",
       "a read is old"},
      {made + "write unknown 20 30 a 0 5 0; get done 40 50 a 0 0 0; write done 60 70 a 2 0 9", ""},
      {made + "write unknown 20 30 a 0 5 0; get done 40 50 a 0 0 0; get done 60 70 a 0 0 0  a 1 5 0", "a read is old"},
      {made + "write done 20 30 a 0 5 0; get done 60 70 a 0 0 0  a 1 5 0", "a read is old"},
      {made + "write done 20 30 a 0 5 0; write done 20 30 a 0 5 0", "deleted twice"},
      {changed + "write done 20 30 a 0 5 0", "has no place"},
      {changed + "write done 40 50 a 0 5 7", "nobody asked to delete"},
      {changed + "list done 40 50 - 0 0 8  a 2 6 0", ""},
      {changed + "list done 40 50 - 0 0 5  a 1 5 0", "a list is of revision 5"},
      {changed + "list stale 40 50 - 0 0 5  a 1 5 0", ""},
      {changed + "list stale 40 50 - 0 0 6  a 1 5 0", "as it was at its revision"},
      {changed + "list done 40 50 - 0 0 6", "as it was at its revision"},
      {made + "list done 12 14 - 0 0 9  a 1 5 0; write done 20 30 b 2 0 10; write done 40 50 c 3 0 9",
       "as it was at its revision"},
      {changed + "watch done 0 50 - 0 4 6  a 1 5 9  a 2 6 29", ""},
      {changed + "watch done 0 50 - 0 4 0  a 2 6 29", "a gap: revision 5"},
      {changed + "watch done 0 50 - 0 4 6  a 1 5 9", "a gap: revision 6"},
      {changed + "watch done 0 50 - 0 4 0  a 1 5 9  a 1 5 9", "hears revision 5 after 5"},
      {changed + "watch done 0 50 - 0 5 0  a 2 6 21; get done 22 23 a 0 0 0  a 1 5 0", "a read is old"},
      {made + "write unknown 20 30 a 0 5 0; write done 60 70 a 2 0 9; watch done 0 80 - 0 5 0  a 2 9 70",
       "a gap: a deletion"},
      // A heartbeat may be lost, its revision not.
      {"heartbeat done 0 10 h 1 -1 5; list done 20 30 - 0 0 7; watch done 0 50 - 0 0 7", ""},
      {"heartbeat done 0 10 h 1 -1 5; write done 20 30 a 2 0 4", "a write has revision 4"},
  };
  for (const auto& c : cases) {
    const std::string said = verdict(c.lines);
    CHECK_MESSAGE((c.says.empty() ? said.empty() : said.find(c.says) != std::string::npos), c.lines, "\n", said);
  }
}

TEST_CASE("history: no true story is refused, and none is accepted once a read in it is made late") {
  int spoiled = 0;
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    std::vector<Call> history = TrueStory(seed).history;
    for (Call& call : history) call = *call_of_line(to_line(call));
    REQUIRE(find_anomaly(history).value_or("") == "");
    const auto read =
        std::ranges::find_if(history, [](auto& c) { return c.kind == Call::Kind::kGet && !c.seen.empty(); });
    if (read == history.end() || std::ranges::none_of(history, [&](auto& c) {
          return c.key == read->key && c.kind == Call::Kind::kWrite && c.revision > read->seen[0].revision;
        }))
      continue;
    read->begun = read->done = 1'000'000;
    REQUIRE(find_anomaly(history));
    ++spoiled;
  }
  CHECK(spoiled > 250);
}
