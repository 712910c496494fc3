#include "kubectl/commands/moment.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <ctime>

#include "kubectl/commands/read/history.h"

namespace skerry::kubectl {
namespace {

TEST_CASE("moment: durations count back, and local times are the latest that have passed") {
  ::setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
  ::tzset();
  const WallTime now = *parse_rfc3339("2026-03-31T10:00:00Z");  // a Tuesday, two days into summer time
  const std::pair<const char*, const char*> cases[] = {
      {"2h", "2026-03-31T08:00:00Z"},
      {"1d12h", "2026-03-29T22:00:00Z"},
      {"2026-03-01T03:12:00+02:00", "2026-03-01T01:12:00Z"},
      {"Tuesday 03:12", "2026-03-31T01:12:00Z"},
      {"tue 13:00", "2026-03-24T12:00:00Z"},
      {"13:00", "2026-03-30T11:00:00Z"},
      {"yesterday 3:12:30", "2026-03-30T01:12:30Z"},
      {"2026-03-01 03:12", "2026-03-01T02:12:00Z"},
      {"2026-03-01T03:12", "2026-03-01T02:12:00Z"},
  };
  for (const auto& one : cases) {
    CAPTURE(one.first);
    CHECK(format_rfc3339(parse_moment(one.first, now).value_or(Moment()).time) == one.second);
  }
  ::unsetenv("TZ");
  ::tzset();
  for (const char* text : {"", "-2h", "5", "Tuesday", "t 03:12", "25:00", "2026-02-30 03:12", "99999999999d"}) {
    CAPTURE(text);
    CHECK(!parse_moment(text, now));
  }
}

TEST_CASE("history: a message cannot add lines that pass for entries") {
  const std::string text = history_entry_text({{"type", "event"}, {"message", "a\nb"}, {"log", {"c\nd"}}}, false);
  CHECK(text.ends_with(": a b\n    | c\n    | d\n"));
}

}  // namespace
}  // namespace skerry::kubectl
