#include "control/cluster/versions.h"

#include <doctest/doctest.h>

using namespace skerry;

TEST_CASE("a server serves within one minor version of the others, and of the latest that has served") {
  const struct {
    const char *own, *latest, *other;
    bool serves;
  } cases[] = {
      {"0.2.0", "", "", true},           {"0.2.0", "0.1.9", "0.1.0", true},  {"0.1.0", "0.2.7", "0.2.7", true},
      {"0.5.0", "0.1.0", "", true},      {"0.3.0", "0.2.0", "0.1.0", false}, {"0.1.0", "0.3.0", "", false},
      {"1.0.2", "0.9.0", "0.9.0", true}, {"1.1.0", "1.0.0", "0.9.0", false}, {"0.10.0", "0.9.0", "0.9.0-dirty", true},
      {"0.9.0", "2.0.0", "", false},
  };
  for (const auto& c : cases) {
    CAPTURE(c.own);
    CAPTURE(c.latest);
    app::KnownServer other;
    other.version = c.other;
    CHECK(app::check_versions(c.own, c.latest, {other}).has_value() == c.serves);
  }
}

TEST_CASE("an earlier version may lead while it serves and no server says that it leads") {
  const app::KnownServer earlier{.name = "a", .addresses = "", .version = "0.2.0"};
  const app::KnownServer follower{.name = "b", .addresses = "", .version = "1.0.0-rc.1"};
  app::KnownServer leader = follower, absent_earlier = earlier;
  leader.leads = true;
  app::KnownServer absent_leader = leader;
  absent_leader.serves = absent_earlier.serves = false;
  CHECK(app::may_earlier_version_lead({earlier, follower}, "1.0.0-rc.1"));
  CHECK(app::may_earlier_version_lead({earlier, follower, absent_leader}, "1.0.0-rc.1"));
  CHECK_FALSE(app::may_earlier_version_lead({earlier, follower, leader}, "1.0.0-rc.1"));
  CHECK_FALSE(app::may_earlier_version_lead({absent_earlier, follower}, "1.0.0-rc.1"));
  CHECK_FALSE(app::may_earlier_version_lead({follower, follower}, "1.0.0-rc.1"));
}
