#include "ops/backup/schedules/verification.h"

#include <doctest/doctest.h>

namespace skerry::backup {
namespace {

constexpr uint64_t kLargeRepository = 1 << 30;

// One backup a day: 'v' is the verified one, 'x' is damaged, and 'X' is both.
VerificationPlan verification_plan(std::string_view history, size_t keep) {
  VerificationPlan plan{.keep = {.count = keep}};
  for (const char state : history) {
    plan.now += std::chrono::days(1);
    plan.backups.push_back({.ns = "shop",
                            .schedule = "nightly",
                            .number = std::ssize(plan.backups) + 1,
                            .taken = plan.now,
                            .is_damaged = state == 'x' || state == 'X'});
    if (state == 'v' || state == 'X') plan.verified = {plan.backups.back().name(), plan.now};
  }
  return plan;
}

std::string after_pruning(std::string history, size_t keep) {
  for (const StoredBackup& backup : verification_plan(history, keep).prunable())
    history[static_cast<size_t>(backup.number - 1)] = '-';
  return history;
}

TEST_CASE("verification: only backups older than a verified one are pruned, and damaged ones displace none") {
  CHECK(after_pruning("....", 1) == "....");
  CHECK(after_pruning(".v..", 1) == "-v..");
  CHECK(after_pruning(".X..", 1) == ".X..");
  CHECK(after_pruning("...v", 2) == "--.v");
  CHECK(after_pruning("..xxv", 2) == "-.-xv");
}

TEST_CASE("verification: large backups are downloaded weekly, or when retention waits") {
  CHECK(verification_plan("v.", 30).is_due({}, 1 << 20));
  CHECK(!verification_plan("v......", 30).is_due({}, kLargeRepository));
  CHECK(verification_plan("v.......", 30).is_due({}, kLargeRepository));
  CHECK(!verification_plan(".v.", 2).is_due({}, kLargeRepository));
  CHECK(verification_plan("v..", 2).is_due({}, kLargeRepository));
  VerificationPlan hourly = verification_plan("v..", 2);
  hourly.verified.time = hourly.now - std::chrono::hours(2);
  CHECK(!hourly.is_due({}, kLargeRepository));
}

TEST_CASE("verification: only damage overrides an interval") {
  CHECK(!verification_plan("xv.........", 2).is_due(kMeteredVerifyInterval, 0));
  CHECK(verification_plan("v..", 2).is_due(std::chrono::days(2), 0));
  for (const char* history : {"..", "X.", "vx."})
    CHECK(verification_plan(history, 9).is_due(kMeteredVerifyInterval, 0));
}

}  // namespace
}  // namespace skerry::backup
