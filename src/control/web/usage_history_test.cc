#include "control/web/usage_history.h"

#include <doctest/doctest.h>

#include "lib/json/json.h"

namespace skerry::web {
namespace {

const Consumer kBox{"", "box"};

Json points_of(const UsageHistory& history, const Consumer& who, int now, int span) {
  return (*json::parse_json(history.text(who, seconds(now), seconds(span))))["points"];
}

TEST_CASE("usage history: a day has the mean of processor time and the peak of memory") {
  UsageHistory history;
  history.add(seconds(0), {{kBox, {1, 4096}}});
  history.add(seconds(30), {{kBox, {0, 1024}}});
  history.add(seconds(600), {{kBox, {2, 2048}}});
  CHECK(json::dump(points_of(history, kBox, 610, 600)) == "[[580,0,1],[10,2000000,2]]");
  CHECK(json::dump(points_of(history, kBox, 610, 86400)) == "[[610,500000,4],[10,2000000,2]]");
  CHECK(points_of(history, {"default", "box"}, 610, 600).empty());
}

TEST_CASE("usage history: a series does not grow, and ends a day after its last point") {
  UsageHistory history;
  for (int now = 0; now <= 180'000; now += 30) history.add(seconds(now), {{kBox, {1, 1}}});
  CHECK(points_of(history, kBox, 180'000, 3600).size() == 121);
  CHECK(points_of(history, kBox, 180'000, 999'999).size() == 145);
  history.add(seconds(270'000), {});
  CHECK(points_of(history, kBox, 270'000, 999'999).empty());
}

TEST_CASE("usage history: a flood of pods takes the place of those that are gone, and of no others") {
  UsageHistory history;
  history.add(seconds(0), {{kBox, {}}, {{"z", "gone"}, {}}, {{"z", "stays"}, {}}});
  std::map<Consumer, Use> flood{{{"z", "stays"}, {}}};
  for (int i = 1000; i < 2000; ++i) flood[{"a", std::to_string(i)}];
  history.add(seconds(30), flood);
  CHECK(points_of(history, kBox, 30, 60).size() == 1);
  CHECK(points_of(history, {"z", "stays"}, 30, 60).size() == 2);
  CHECK(points_of(history, {"z", "gone"}, 30, 60).empty());
  CHECK(points_of(history, {"a", "1497"}, 30, 60).size() == 1);
  CHECK(points_of(history, {"a", "1498"}, 30, 60).empty());
}

}  // namespace
}  // namespace skerry::web
