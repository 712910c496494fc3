#include "node/sync/uplink/account.h"

#include <doctest/doctest.h>

#include "kube/api/autonomy.h"
#include "node/sync/test_server.h"
#include "node/sync/uplink/held_back.h"

using namespace skerry;
using namespace skerry::agent;

namespace {

WallTime at_utc(const std::string& text) { return *parse_rfc3339(text + ":00Z"); }

struct AccountClock final : Clock {
  WallTime wall = at_utc("2026-02-27T12:00");
  MonoTime steady{};
  WallTime now() const override { return wall; }
  MonoTime mono() const override { return steady; }
};

}  // namespace

TEST_CASE("uplink: budgets, and how far heartbeats stretch for them") {
  for (const char* bad : {"", "10MB", "MB/month", "-1GB/day", "1.5GB/month", "10M/month", "10MB/year", "1MB/month",
                          "99999999999999GB/day", "1GB/day/day"})
    CHECK_MESSAGE(!ByteBudget::parse(bad), bad);
  const struct {
    const char *text, *begin, *end;
    int beat_s;
  } kCases[] = {{"10MB/month", "2026-02-01T00:00", "2026-03-01T00:00", 161},
                {"1GiB/week", "2026-02-23T00:00", "2026-03-02T00:00", 0},
                {"100kB/day", "2026-02-27T00:00", "2026-02-28T00:00", 519}};
  for (const auto& c : kCases) {
    const auto budget = ByteBudget::parse(c.text);
    REQUIRE(budget);
    const auto begin = budget->begin(at_utc("2026-02-27T12:00"));
    CHECK(WallTime(begin) == at_utc(c.begin));
    CHECK(WallTime(budget->end(begin)) == at_utc(c.end));
    CHECK(budget->beat_every() == seconds(c.beat_s));
  }
}

TEST_CASE("uplink: cheap hours") {
  for (const char* bad : {"night", "@every 1h", "TZ=Nowhere * * * * *", "TZ=UTC", "* * 31 2 *", "* * * * *;"})
    CHECK_MESSAGE(!CheapHours::parse(bad), bad);
  const auto hours = CheapHours::parse("TZ=Europe/Berlin * 1-5 * * *; * * * * sun");
  REQUIRE(hours);
  CHECK(hours->next(at_utc("2026-02-26T23:59")) == at_utc("2026-02-27T00:00"));
  CHECK_FALSE(hours->next(at_utc("2026-02-27T00:00")));
  CHECK_FALSE(hours->next(at_utc("2026-02-27T04:59") + seconds(59)));
  CHECK(hours->next(at_utc("2026-02-27T05:00")) == at_utc("2026-02-28T00:00"));
  CHECK_FALSE(hours->next(at_utc("2026-03-01T12:00")));
}

TEST_CASE("uplink: use is kept over a power cut; a wrong clock neither renews a budget nor takes it for ever") {
  TestFolder folder;
  AccountClock clock;
  const UplinkTerms terms{.budget = *ByteBudget::parse("10MB/month")};
  const std::string file = folder.path + "/use";
  {
    UplinkAccount account(terms, file, clock, [] { return 4'000'000; });
    account.count(5'000'000);
    CHECK_FALSE(account.wait());
    account.count(1'000'000);
    account.keep();
  }
  clock.wall = WallTime();
  UplinkAccount account(terms, file, clock, nullptr);
  REQUIRE(account.wait());
  CHECK(account.wait()->reason == "UplinkBudgetUsedUp");
  clock.wall = at_utc("2026-02-28T23:59");
  CHECK(account.standing().used_up);
  clock.wall = at_utc("2026-03-01T00:00");
  CHECK(account.used() == 0);
  clock.wall = at_utc("2099-01-01T00:00");
  account.count(10'000'000);
  clock.wall = at_utc("2026-03-02T00:00");
  CHECK(account.wait());
  clock.steady += std::chrono::days(31);
  CHECK_FALSE(account.wait());
}

TEST_CASE("uplink: which statuses can wait") {
  const std::string ready = R"("status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}})";
  const std::string restarted = R"({"status":{"phase":"Running","containerStatuses":[{"restartCount":3}],)"
                                R"("conditions":[{"type":"Ready","status":)";
  const std::string promise =
      R"({"type":"skerry.io/SelfFencing","status":"True","message":")" + api::promise_message(seconds(80)) + "\"}";
  const struct {
    std::string pod, patch;
    bool waits;
  } kCases[] = {
      {"{" + ready, "{}", true},
      {"{" + ready, R"({"status":{"phase":"Failed"}})", false},
      {"{" + ready, R"({"status":{"podIP":"10.42.0.9"}})", false},
      {R"({"metadata":{"annotations":{"skerry.io/urgent":"true"}},)" + ready, "{}", false},
      {R"({"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"},)" + ready, "{}", false},
      {R"({"status":{"phase":"Pending"}})", "{}", false},
      {R"({"status":{"phase":"Running","containerStatuses":[{"restartCount":0}]}})", "{}", false},
      {R"({"status":{"phase":"Running","containerStatuses":[{"restartCount":3}]}})", "{}", true},
      {restarted + R"("False"}]}})", "{" + ready, false},
      {restarted + R"("False","reason":"NodeDisconnected"}]}})", "{}", false},
      {restarted + R"("True"},)" + promise + "]}}", R"({"status":{"conditions":[]}})", false},
      {restarted + R"("True"},)" + promise + "]}}", R"({"status":{"conditions":[)" + promise + "]}}", true},
  };
  for (const auto& c : kCases)
    CHECK_MESSAGE(status_can_wait(*json::parse_json(c.pod), *json::parse_json(c.patch)) == c.waits, c.pod, c.patch);
}
