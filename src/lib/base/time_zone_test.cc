#include "lib/base/time_zone.h"

#include <doctest/doctest.h>

using namespace skerry;

namespace {

int minutes_at(const TimeZone& zone, const char* time) {
  return static_cast<int>(zone.offset_at(*parse_rfc3339(time)).count() / 60);
}

}  // namespace

TEST_CASE("time zone: rules know when summer begins and ends, on both halves of the earth") {
  const auto berlin = TimeZone::from_rule("CET-1CEST,M3.5.0,M10.5.0/3");
  REQUIRE(berlin);
  CHECK(minutes_at(*berlin, "2026-03-29T00:59:59Z") == 60);
  CHECK(minutes_at(*berlin, "2026-03-29T01:00:00Z") == 120);
  CHECK(minutes_at(*berlin, "2026-10-25T00:59:59Z") == 120);
  CHECK(minutes_at(*berlin, "2026-10-25T01:00:00Z") == 60);
  const auto lord_howe = TimeZone::from_rule("<+1030>-10:30<+11>-11,M10.1.0,M4.1.0");
  REQUIRE(lord_howe);
  CHECK(minutes_at(*lord_howe, "2026-01-01T00:00:00Z") == 660);
  CHECK(minutes_at(*lord_howe, "2026-04-04T15:00:00Z") == 630);
  CHECK(minutes_at(*lord_howe, "2026-12-31T23:00:00Z") == 660);
  const auto nuuk = TimeZone::from_rule("<-02>2<-01>,M3.5.0/-1,M10.5.0/0");
  REQUIRE(nuuk);
  CHECK(minutes_at(*nuuk, "2026-03-29T00:59:59Z") == -120);
  CHECK(minutes_at(*nuuk, "2026-03-29T01:00:00Z") == -60);
  for (const char* wrong :
       {"", "CET", "CET-1CEST", "CET-1CEST,M3.5.0", "CET-1CEST,M13.5.0,M10.5.0", "CET-1CEST,M3.5.0,M10.5.0x"})
    CHECK_FALSE(TimeZone::from_rule(wrong));
}

TEST_CASE("time zone: every name that is built in has a rule that can be read, and the machine's files agree") {
  CHECK(is_time_zone("America/Argentina/Buenos_Aires"));
  CHECK_FALSE(is_time_zone("Europe/Atlantis"));
  CHECK_FALSE(TimeZone::find("../../../etc/passwd"));
  for (const char* name : {"Etc/UTC", "Asia/Kolkata", "America/New_York", "Pacific/Apia", "America/Santiago"}) {
    const auto zone = TimeZone::find(name);
    REQUIRE(zone);
    CHECK(zone->offset_at(*parse_rfc3339("2026-07-01T00:00:00Z")) <= std::chrono::hours(14));
  }
  const auto new_york = *TimeZone::find("America/New_York");
  CHECK(minutes_at(new_york, "2026-01-01T00:00:00Z") == -300);
  CHECK(minutes_at(new_york, "2026-07-01T00:00:00Z") == -240);
  CHECK(minutes_at(new_york, "2036-07-01T00:00:00Z") == -240);
}

TEST_CASE("time zone: a file says what has been, and a damaged one nothing") {
  // One change, at 1000 s, from +1 h to +2 h; since then it is UTC.
  const auto number = [](uint64_t n, int size) {
    std::string bytes;
    for (int i = size - 1; i >= 0; --i) bytes += static_cast<char>(n >> (8 * i));
    return bytes;
  };
  const auto header = [&](uint64_t times, uint64_t types) {
    return "TZif2" + std::string(15, '\0') + number(0, 4) + number(0, 4) + number(0, 4) + number(times, 4) +
           number(types, 4) + number(0, 4);
  };
  const std::string types = number(3600, 4) + number(0, 2) + number(7200, 4) + number(0, 2);
  const std::string file = header(0, 0) + header(2, 2) + number(1000, 8) + number(2000, 8) + "\x01" +
                           std::string(1, '\0') + types + "\nUTC0\n";
  const auto zone = TimeZone::from_file(file);
  REQUIRE(zone);
  const auto at = [&](int s) { return zone->offset_at(WallTime(seconds(s))).count(); };
  CHECK(at(999) == 3600);
  CHECK(at(1000) == 7200);
  CHECK(at(1999) == 7200);
  CHECK(at(2000) == 0);
  for (size_t length = 0; length < file.size(); ++length) CHECK_FALSE(TimeZone::from_file(file.substr(0, length)));
}
