#include "ops/telemetry/scrape.h"

#include <doctest/doctest.h>

namespace skerry::telemetry {
namespace {

uint32_t samples_in(const Scraped& scraped) {
  uint32_t samples = 0;
  for (const Message& request : scraped.requests) samples += request.items;
  return samples;
}

TEST_CASE("telemetry scrape: a bad page yields no sample of its own, and ends the series of the last one") {
  constexpr uint32_t kReports = 3;
  SeriesTracker tracker;
  const auto scrape = [&](const std::string& page) {
    return tracker.add_scrape({.target = {{"job", "j"}}, .honors_timestamps = true, .sample_limit = 3}, page,
                              WallTime(), seconds(1), [] { return false; });
  };
  for (const char* bad :
       {"a 1\n<html>", "a 1 600001", "a 1\nb{c=\"1\",c=\"2\"} 1", "a 1\nb{c=\"\xff\"} 1", "a 1\nb 1\nc 1\nd 1"}) {
    CHECK(samples_in(scrape("# HELP a\na 1\na 2\nb:c NaN\r\n")) == kReports + 2);
    const Scraped failed = scrape(bad);
    CHECK_FALSE(failed.error.empty());
    CHECK(samples_in(failed) == kReports + 2);
    CHECK(samples_in(scrape(bad)) == kReports);
  }
  CHECK(samples_in(tracker.end(WallTime())) == kReports);
  CHECK(samples_in(tracker.end(WallTime())) == 0);
}

}  // namespace
}  // namespace skerry::telemetry
