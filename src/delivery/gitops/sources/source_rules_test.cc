#include "delivery/gitops/sources/source_rules.h"

#include <doctest/doctest.h>

namespace skerry::gitops {

TEST_CASE("sources: failures are tried again soon, then seldom") {
  CHECK(source_delay(Json(), 0) == seconds(60));
  CHECK(source_delay(Json(), 3) == seconds(4));
  CHECK(source_delay(Json(), 1000) == seconds(120));
  CHECK(source_delay({{"interval", "24h"}}, 1000) == seconds(600));
  CHECK(source_delay({{"interval", "0s"}}, 0) == seconds(1));
}

TEST_CASE("sources: a link that stays down is no news") {
  Json object = {{"spec", {{"git", {{"url", "https://me:secret@h/r"}}}}}};
  const Json held = {{"revision", "r"}, {"message", "\xff"}};
  object["status"] = source_status(object, held, Error(Reason::kTimeout, "after 20001 ms"), WallTime());
  CHECK(object["status"]["url"] == "https://h/r");
  CHECK(source_status(object, held, Error(Reason::kTimeout, "after 20013 ms"), WallTime(seconds(9))) ==
        object["status"]);
  CHECK(source_status(object, held, {}, WallTime())["conditions"][0]["status"] == "True");
}

TEST_CASE("sources: the history lists each of the last revisions once, newest first") {
  Json object = {{"spec", {{"git", {{"url", "https://h/r"}}}}}};
  const auto fetch = [&](const std::string& revision) {
    const Json held = {{"revision", revision}, {"author", "A"}, {"lastUpdateTime", "2026-01-01T00:00:00Z"}};
    object["status"] = source_status(object, held, {}, WallTime());
    return object["status"]["history"];
  };
  for (int i = 0; i < 30; ++i) fetch(std::to_string(i));
  const Json history = fetch("27");
  REQUIRE(history.size() == kMaxSourceHistory);
  CHECK(history[0] == Json{{"revision", "27"}, {"author", "A"}, {"time", "2026-01-01T00:00:00Z"}});
  CHECK(history[1]["revision"] == "29");
  CHECK(history[3]["revision"] == "26");
  CHECK(fetch("27") == history);
  CHECK(!object["status"].contains("author"));
  // A new leader has no files yet.
  CHECK(source_status(object, Json(), {}, WallTime())["history"] == history);
}

}  // namespace skerry::gitops
