#include "delivery/fleet/site/provisional.h"

#include <doctest/doctest.h>

#include "delivery/fleet/protocol/report.h"

namespace skerry::fleet {
namespace {

struct ReviewedBundle {
  // A letter for each of the Applications a, b and so on: Healthy, Progressing, Refused, or Unhealthy after it was
  // applied. Returns the initials of their states, followed by those that are retried.
  std::string review(const std::string& letters) {
    std::vector<InstalledApplication> states;
    for (const char letter : letters) {
      InstalledApplication one{.name = std::string(1, static_cast<char>('a' + states.size())), .state = kSiteDegraded};
      if (letter == 'H') one.state = kSiteHealthy;
      else if (letter == 'P') one.state = kSiteProgressing;
      else one.phase = "Failed";
      one.is_about_health = letter == 'U';
      states.push_back(one);
    }
    const std::set<std::string> retried = failures.review(states, waiters);
    std::string text;
    for (const InstalledApplication& one : states) text += one.state.front();
    for (const std::string& name : retried) text += name;
    return text;
  }

  ProvisionalFailures failures;
  Waiters waiters;
};

TEST_CASE_FIXTURE(ReviewedBundle, "provisional: a refusal is final after a retry that cures nothing") {
  CHECK(review("RRP") == "PPP");
  CHECK(review("RRH") == "PPHab");
  CHECK(review("RPH") == "PPH");
  CHECK(review("RHH") == "PHHa");
  CHECK(review("RHH") == "DHH");
}

TEST_CASE_FIXTURE(ReviewedBundle, "provisional: those that wait for the refused one are not waited for") {
  waiters = {{"a", "b"}, {"b", "c"}, {"c", "b"}};
  CHECK(review("RPP") == "PPPa");
  CHECK(review("RPP") == "DPP");
}

TEST_CASE_FIXTURE(ReviewedBundle, "provisional: a site that is degraded anyway waits for no sibling") {
  CHECK(review("RUP") == "PDPa");
  CHECK(review("RUP") == "DDP");
}

TEST_CASE_FIXTURE(ReviewedBundle, "provisional: a failed health check, or the only Application, fails at once") {
  CHECK(review("UP") == "DP");
  CHECK(review("R") == "D");
}

}  // namespace
}  // namespace skerry::fleet
