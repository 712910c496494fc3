#include "kube/api/standby.h"

#include <doctest/doctest.h>

namespace skerry::api {

TEST_CASE("standby: which time is due on the node") {
  const auto at = [](const std::string& time) { return *parse_rfc3339("2026-01-02T" + time + ":00Z"); };
  const struct {
    std::string rules, last, now, due;
  } rows[] = {
      {R"({"schedule":"0 * * * *"})", "00:00", "01:59", ""},  // before it was there
      {R"({"schedule":"0 * * * *"})", "00:00", "02:00", "02:00"},
      {R"({"schedule":"0 * * * *"})", "02:00", "09:30", "09:00"},
      {R"({"schedule":"0 * * * *"})", "09:00", "09:30", ""},
      {R"({"schedule":"0 * * * *"})", "09:00", "05:00", ""},  // the clock was set back
      {R"({"schedule":"0 * * * *","startingDeadlineSeconds":60})", "02:00", "09:30", ""},
      {R"({"schedule":"0 9 * * *","timeZone":"Europe/Berlin"})", "02:00", "09:30", "08:00"},
      {"[", "02:00", "09:30", ""},
  };
  for (auto& row : rows) {
    Json pod;
    pod["metadata"]["annotations"] = {{kStandbyRules, row.rules}, {kStandbySince, format_rfc3339(at("01:30"))}};
    const auto due = standby_times(pod, at(row.last), at(row.now)).due;
    CHECK((due ? format_rfc3339(*due).substr(11, 5) : "") == row.due);
    CHECK_FALSE(is_standby(run_of_standby(pod, at(row.now))));
  }
}

TEST_CASE("standby: annotations are anybody's to write") {
  const WallTime now = *parse_rfc3339("2026-01-02T03:04:00Z");
  for (const char* schedule : {"* * * * *", "@every 1s"})
    for (const std::string year : {"0001", "1700", "2262", "9999"}) {
      Json pod;
      pod["metadata"]["annotations"] = {{kStandbyRules, json::dump({{"schedule", schedule}})},
                                        {kStandbySince, year + "-01-01T00:00:00Z"},
                                        {"kubernetes.io/config.source", "file"}};
      const StandbyTimes times = standby_times(pod, WallTime::min(), now);
      CHECK((times.due == (year < "2026" ? std::optional(now) : std::nullopt)));
      CHECK((times.next.value_or(WallTime::max()) > now));
      CHECK_FALSE(run_of_standby(pod, now)["metadata"]["annotations"].contains("kubernetes.io/config.source"));
    }
}

}  // namespace skerry::api
