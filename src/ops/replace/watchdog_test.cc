#include "ops/replace/watchdog.h"

#include <doctest/doctest.h>

#include <future>

namespace skerry::estate {
namespace {

TEST_CASE("node backup: a blocked or endless attempt is reported, and a pause is not") {
  constexpr milliseconds kShort{30}, kNever{3'600'000}, kPatience{20'000};
  for (const bool polls : {false, true}) {
    std::promise<void> report;
    const std::future<void> reported = report.get_future();
    std::atomic<int> reports{0};
    Watchdog watchdog({.blocked = polls ? kNever : kShort, .attempt = polls ? kShort : kNever}, [&] {
      if (++reports == 1) report.set_value();
    });
    sleep_for(3 * kShort);
    CHECK(reports.load() == 0);
    watchdog.begin_attempt();
    const milliseconds step = polls ? milliseconds(1) : kPatience;
    for (milliseconds waited{0}; waited < kPatience && reports == 0; waited += step) (void)reported.wait_for(step);
    CHECK(reports.load() > 0);
  }
}

}  // namespace
}  // namespace skerry::estate
