#include "delivery/fleet/waves/waves.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "delivery/fleet/layout/fleet_file.h"
#include "delivery/fleet/waves/windows.h"
#include "lib/base/random.h"

namespace skerry::fleet::waves_test {

using namespace std::chrono_literals;
using enum WavePhase;

const std::string kWaves = "waves: [{name: canary, sites: canary, soak: 5m}, {name: half, percent: 50, soak: 5m}]";

// Twenty sites, the first two canaries, that run "old". A content that begins with "bad" makes them unhealthy.
struct Fleet {
  explicit Fleet(const std::string& rollout = kWaves)
      : policy(FleetFile::parse("f", "{applications: [], rollout: {" + rollout + "}}")->rollout) {
    for (int i = 0; i < 20; ++i)
      sites.push_back({.name = "s" + std::to_string(i),
                       .offer = {.content = "old"},
                       .taken = "old",
                       .health = SiteHealth::kHealthy,
                       .online = true});
    sites[0].labels = sites[1].labels = {{"canary", ""}};
  }
  void push(const std::string& content) {
    revision += "+";
    for (WaveSite& site : sites) site.wanted = content;
  }
  WavePlan plan() {
    WavePlan plan = plan_waves(policy, state, revision, sites, paused, now);
    state = WaveState::from_json(plan.state.to_json());
    return plan;
  }
  void offer() {
    for (const auto& [i, offer] : plan().offers) sites[i].offer = Offer::from_json(offer.to_json());
  }
  void follow(WaveSite& site) {
    if (!site.online || site.taken == site.offer.content) return;
    site.taken = site.offer.content;
    site.health = site.taken.starts_with("bad") ? SiteHealth::kUnhealthy : SiteHealth::kHealthy;
    site.since = now;
  }
  void run(std::chrono::minutes time) {
    for (const WallTime end = now + time; now < end; now += 1min) {
      offer();
      for (WaveSite& site : sites) follow(site);
    }
  }
  long running(const std::string& content) const { return std::ranges::count(sites, content, &WaveSite::taken); }

  RolloutPolicy policy;
  WaveState state;
  std::string revision;
  std::vector<WaveSite> sites;
  bool paused = false;
  WallTime now = *parse_rfc3339("2026-07-03T12:00:00Z");  // a Friday
};

TEST_CASE("waves: by label, by share, the rest; each after the soak of the last, and not while paused") {
  Fleet fleet;
  fleet.push("new");
  fleet.run(5min);
  CHECK(fleet.running("new") == 2);
  CHECK((fleet.plan().again == fleet.now + 1min));
  fleet.run(2min);
  CHECK(fleet.running("new") == 10);
  fleet.paused = true;
  fleet.run(1h);
  CHECK(fleet.running("new") == 10);
  fleet.paused = false;
  fleet.run(7min);
  CHECK(fleet.running("new") == 20);
  CHECK(fleet.state.phase == kComplete);
}

TEST_CASE("waves: a commit can roll a site back, but a changed label cannot") {
  for (const auto later : {1min, 60min})
    for (const int commits : {1, 2}) {
      Fleet fleet;
      for (int i = 0; i < commits; ++i) {
        fleet.push("new");
        fleet.run(1min);
      }
      fleet.run(later);
      fleet.sites[0].wanted = "old";
      fleet.offer();
      CHECK(fleet.sites[0].offer.content == "old");
      CHECK_FALSE(fleet.sites[0].offer.is_rollback());
      fleet.push("old");
      fleet.offer();
      CHECK(fleet.sites[1].offer.content == "old");
      CHECK(fleet.sites[1].offer.is_rollback() == (later == 1min));
    }
}

TEST_CASE("waves: a changed label that has to wait does not become a rollback with the next commit") {
  Fleet fleet;
  fleet.push("new");
  fleet.run(1min);
  WaveSite& site = fleet.sites[0];
  site.not_now = true;
  site.wanted = "old";
  fleet.offer();
  fleet.revision += "+";
  site.not_now = false;
  fleet.offer();
  CHECK((site.offer.content == "old" && !site.offer.is_rollback()));
}

TEST_CASE("waves: after a bad commit mid-way sites return to what last went through") {
  Fleet fleet;
  fleet.push("new");
  fleet.run(8min);
  fleet.push("bad");
  fleet.run(1h);
  CHECK(fleet.state.phase == kStopped);
  CHECK(fleet.running("old") == 20);
  fleet.push("mended");
  fleet.run(1h);
  CHECK(fleet.running("mended") == 20);
}

TEST_CASE("waves: with onFailure Stop they stay, until the commit is reverted") {
  Fleet fleet(kWaves + ", onFailure: Stop");
  for (int commits = 0; commits < 2; ++commits) {
    fleet.push("bad");
    fleet.run(1h);
    CHECK(fleet.running("bad") == 2);
  }
  fleet.push("old");
  fleet.run(1min);
  CHECK(fleet.running("old") == 20);
}

TEST_CASE("waves: a label that leads back to the previous content is not a rollback") {
  Fleet fleet;
  fleet.push("new");
  fleet.run(1h);
  fleet.sites[5].wanted = "old";
  fleet.run(2min);
  CHECK(fleet.sites[5].offer.content == "old");
  CHECK_FALSE(fleet.sites[5].offer.is_rollback());
}

TEST_CASE("waves: who is offline or in use is waited for a while, and follows later") {
  Fleet fleet;
  fleet.sites[0].online = false;
  fleet.sites[1].not_now = true;
  fleet.push("new");
  fleet.run(9min);
  CHECK(fleet.running("new") == 0);
  fleet.run(20min);
  CHECK(fleet.running("new") == 18);
  CHECK(fleet.state.phase == kComplete);
  fleet.sites[0].online = true;
  fleet.sites[1].not_now = false;
  fleet.run(1min);
  CHECK(fleet.running("new") == 20);
}

TEST_CASE("waves: never becoming healthy stops it, and so does falling silent, but not an old illness") {
  for (const std::string how : {"stuck", "silent", "ill before"}) {
    Fleet fleet;
    if (how == "ill before") fleet.sites[0].health = fleet.sites[1].health = SiteHealth::kUnhealthy;
    fleet.push("new");
    fleet.run(1min);
    fleet.sites[0].health = fleet.sites[1].health = SiteHealth::kProgressing;
    fleet.sites[0].online = fleet.sites[1].online = how != "silent";
    fleet.run(1h);
    CHECK_MESSAGE(fleet.state.phase == (how == "ill before" ? kComplete : kStopped), how);
  }
}

TEST_CASE("waves: canaries that go offline during the soak hold the commit back until one returns") {
  Fleet fleet;
  fleet.push("new");
  fleet.run(3min);
  fleet.sites[0].online = fleet.sites[1].online = false;
  fleet.run(2h);
  CHECK(fleet.running("new") == 2);
  CHECK(fleet.plan().message.ends_with("waiting for one of them to be online again"));
  fleet.sites[1].online = true;
  fleet.run(20min);
  CHECK(fleet.running("new") == 20);
}

TEST_CASE("waves: canaries that are online and refuse the commit hold it back until one is healthy") {
  Fleet fleet;
  fleet.push("new");
  fleet.offer();
  fleet.now += 2h;
  CHECK(fleet.plan().message.ends_with("waiting for one of them to be healthy with the commit"));
  CHECK(fleet.state.wave == 0);
  fleet.follow(fleet.sites[0]);
  fleet.sites[0].health = SiteHealth::kProgressing;
  fleet.plan();
  CHECK(fleet.state.wave == 0);
  fleet.sites[0].health = SiteHealth::kHealthy;
  fleet.run(20min);
  CHECK(fleet.state.phase == kComplete);
}

TEST_CASE("waves: a canary that refuses the commit still holds it back when it has gone offline") {
  for (const bool has_seen_offer : {true, false}) {
    Fleet fleet;
    fleet.push("new");
    fleet.offer();
    fleet.sites[0].waits = true;
    fleet.sites[0].seen = fleet.now + (has_seen_offer ? 1min : -1min);
    fleet.sites[0].online = fleet.sites[1].online = false;
    fleet.run(3h);
    CHECK(fleet.running("new") == (has_seen_offer ? 0 : 18));
  }
}

TEST_CASE("waves: a restored hub gives no round the name of one that sites may know") {
  for (const auto age_of_rollout : {1min, 60min}) {
    Fleet fleet;
    fleet.push("new");
    fleet.run(age_of_rollout);
    Fleet restored = fleet;
    fleet.push("newer");
    fleet.run(1h);
    restored.now = fleet.now;
    restored.state.was_restored = true;
    restored.push("newest");
    restored.offer();
    CHECK(restored.sites[0].offer.round == fleet.sites[0].offer.round);
    CHECK(restored.sites[0].offer.round_id > fleet.sites[0].offer.round_id);
  }
}

TEST_CASE("waves: a restored hub does not present the snapshot's commit as new, since sites may run later ones") {
  for (const auto& [content, age] : {std::pair("new", 60min), {"new", 1min}, {"bad", 60min}}) {
    Fleet fleet;
    fleet.push(content);
    fleet.run(age);
    const WallTime snapshot = fleet.now;
    fleet.now += 24h;
    fleet.state.was_restored = true;
    fleet.offer();
    if (fleet.state.phase == kStopped) fleet.state.revision.clear();  // a retry
    fleet.run(1h);
    fleet.sites[0].offer = {};
    fleet.sites[1].wanted += ", with another label";
    fleet.offer();
    for (const WaveSite& site : fleet.sites) CHECK((site.offer.made() <= snapshot));
    if (fleet.state.phase == kComplete) {
      fleet.sites[2].live_revision = fleet.revision;
      fleet.sites[2].wanted += ", for a site that runs it";
      fleet.offer();
      CHECK((fleet.sites[2].offer.made() == fleet.now));
    }
    fleet.push("newest");
    fleet.offer();
    CHECK((fleet.sites[1].offer.made() == fleet.now));
  }
}

TEST_CASE("waves: an application that had failed, or a node that is down, excuses nothing else") {
  const auto phase_after = [](const std::vector<std::string>& failed, bool node_is_down) {
    Fleet fleet;
    fleet.sites[0].health = SiteHealth::kUnhealthy;
    fleet.sites[0].failed = {"db"};
    fleet.push("new");
    fleet.run(1min);
    fleet.sites[0].health = SiteHealth::kUnhealthy;
    fleet.sites[0].failed = failed;
    fleet.sites[0].excused = node_is_down;
    fleet.run(1h);
    return fleet.state.phase;
  };
  CHECK(phase_after({"db"}, false) == kComplete);
  CHECK(phase_after({"db", "till"}, false) == kStopped);
  CHECK(phase_after({"db", "till"}, true) == kComplete);
  CHECK(phase_after({}, false) == kStopped);  // too many to name
}

TEST_CASE("waves: a canary with an old failure is still waited for, and soaks") {
  Fleet fleet;
  fleet.sites[1].labels = {};
  WaveSite& canary = fleet.sites[0];
  canary.health = SiteHealth::kUnhealthy;
  canary.failed = {"db"};
  fleet.push("new");
  fleet.run(1min);
  canary.health = SiteHealth::kUnhealthy;
  canary.progressing = {"till"};
  fleet.run(10min);
  CHECK(fleet.running("new") == 1);
  SUBCASE("another failure stops the rollout before the next wave") {
    canary.progressing = {};
    canary.failed = {"db", "till"};
    fleet.run(1min);
    CHECK((fleet.state.phase == kStopped && fleet.running("new") == 0));
  }
  SUBCASE("a success starts the soak") {
    canary.progressing = {};
    fleet.run(4min);
    CHECK(fleet.running("new") == 1);
    fleet.run(20min);
    CHECK(fleet.state.phase == kComplete);
  }
  SUBCASE("an application that waits for the failed one stops nothing") {
    fleet.run(1h);
    CHECK(fleet.state.phase == kComplete);
  }
}

TEST_CASE("waves: an upgrade that was already waiting does not stop other commits") {
  const auto phase_after = [](const std::vector<std::string>& progressing, const std::vector<std::string>& failed) {
    Fleet fleet;
    WaveSite& canary = fleet.sites[0];
    canary.health = SiteHealth::kProgressing;
    canary.progressing = {"skerry"};
    fleet.push("new");
    fleet.run(1min);
    canary.health = failed.empty() ? SiteHealth::kProgressing : SiteHealth::kUnhealthy;
    canary.progressing = progressing;
    canary.failed = failed;
    fleet.run(1h);
    return fleet.state.phase;
  };
  CHECK(phase_after({"skerry"}, {}) == kComplete);
  CHECK(phase_after({"skerry", "till"}, {}) == kStopped);
  CHECK(phase_after({}, {"skerry"}) == kStopped);
}

TEST_CASE("waves: a retry reaches sites that kept the commit, once, and waits for them to begin") {
  Fleet fleet(kWaves + ", onFailure: Stop");
  fleet.push("bad");
  fleet.run(5min);
  REQUIRE(fleet.state.phase == kStopped);
  fleet.state.revision.clear();
  fleet.state.retry_asked = true;
  fleet.offer();
  CHECK(fleet.state.phase == kProgressing);
  CHECK((fleet.sites[0].offer.retried == fleet.now && fleet.sites[2].offer.retried == WallTime()));
  CHECK(fleet.plan().offers.empty());
  SUBCASE("if they recover, it goes on") {
    fleet.sites[0].health = fleet.sites[1].health = SiteHealth::kHealthy;
    fleet.run(3min);
    CHECK(fleet.state.phase == kProgressing);
  }
  SUBCASE("if they do nothing, it stops again") {
    fleet.run(2min);
    CHECK(fleet.state.phase == kStopped);
  }
}

TEST_CASE("waves: a site that keeps restarting its health timeout does not hold up the others for ever") {
  Fleet fleet;
  fleet.push("new");
  fleet.run(1min);
  fleet.sites[0].health = SiteHealth::kProgressing;
  for (int i = 0; i < 12; ++i) {
    fleet.sites[0].since = fleet.now;
    fleet.run(10min);
  }
  CHECK(fleet.running("new") == 20);
}

TEST_CASE("waves: a site for which the commit cannot be rendered is unhealthy in its wave") {
  Fleet fleet;
  fleet.push("new");
  fleet.sites[0].wanted = "";
  fleet.sites[0].fault = "a value is missing";
  SUBCASE("which stops the roll-out") {
    fleet.run(1h);
    CHECK(fleet.running("old") == 20);
    CHECK(fleet.state.why_stopped.ends_with("(the limit is 0): s0 (the commit cannot be rendered for it)"));
  }
  SUBCASE("unless so many may be") {
    fleet.policy.max_unhealthy = 50;
    fleet.run(2min);
    CHECK(fleet.plan().message.starts_with("wave canary: 1 of 2 sites are healthy; soaking"));
    fleet.run(1h);
    CHECK(fleet.running("new") == 19);
  }
  SUBCASE("or it has never had anything") {
    fleet.sites[0].offer = {};
    fleet.sites[0].taken = "";
    fleet.run(1h);
    CHECK(fleet.running("new") == 19);
  }
}

TEST_CASE("waves: a stop keeps what the first unhealthy site said") {
  Fleet fleet;
  fleet.push("bad");
  fleet.run(1min);
  fleet.sites[0].complaint = "till: needs a licence";
  fleet.run(1min);
  fleet.sites[0].complaint = "";
  fleet.run(1h);
  CHECK(fleet.running("old") == 20);
  CHECK(fleet.state.why_stopped == "2 of 2 sites turned unhealthy (the limit is 0): s0 (till: needs a licence), s1");
}

TEST_CASE("waves: one that no site matches is named, but not one whose sites do not change") {
  Fleet fleet("waves: [{name: a, sites: canary}, {name: b, sites: ring=pliot, soak: 1h}]");
  fleet.push("new");
  fleet.sites[0].wanted = fleet.sites[1].wanted = "old";
  fleet.run(5min);
  CHECK(fleet.plan().remarks == "; wave b is skipped: no site that takes part has ring=pliot");
}

TEST_CASE("waves: a window opens by each site's own clock, and lasts over midnight") {
  Fleet fleet("windows: [{days: [Fri], from: '23:00', to: '02:00'}]");
  fleet.sites[0].time_zone = "Asia/Tokyo";
  fleet.sites[1].time_zone = "Europe/Berlin";
  fleet.sites[2].online = fleet.sites[3].online = false;
  fleet.push("new");
  for (const auto& [time, running] : {std::pair{120min, 0}, {1min, 1}, {419min, 1}, {1min, 2}, {298min, 18}}) {
    fleet.run(time);
    CHECK(fleet.running("new") == running);
  }
  fleet.sites[2].online = true;  // on Saturday, at 01:59
  fleet.run(1min);
  fleet.sites[3].online = true;
  fleet.run(24h);
  CHECK(fleet.running("new") == 19);
}

TEST_CASE("waves: whatever happens, the promises hold and the fleet comes to rest") {
  for (uint64_t seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    SeededRandom random(seed);
    Fleet fleet(kWaves + ", maxUnhealthy: 0" +
                (seed % 2 ? ", windows: [{sites: '!canary', from: '13:00', to: '11:00'}]" : ""));
    fleet.push("new");
    for (int step = 0; step < 300; ++step, fleet.now += seconds(random.below(120))) {
      if (random.below(40) == 0) fleet.push((random.below(3) ? "new" : "bad") + std::to_string(step));
      if (random.below(10) == 0) fleet.paused = random.below(5) == 0;
      fleet.sites[1 + random.below(19)].online = random.below(4) != 0;  // the first canary is always there
      fleet.sites[1 + random.below(19)].not_now = random.below(6) == 0;
      const WavePlan plan = fleet.plan();
      const bool crashes = random.below(5) == 0;
      REQUIRE((plan.again.value_or(WallTime::max()) > fleet.now));
      REQUIRE((plan.state.phase != kProgressing || fleet.paused || plan.again));
      for (const auto& [i, offer] : plan.offers) {
        WaveSite& site = fleet.sites[i];
        REQUIRE_FALSE(offer.before.starts_with("bad"));
        if (plan.state.phase == kStopped) REQUIRE(offer.content == site.offer.before);
        if (offer.content != offer.before) {
          REQUIRE((!fleet.paused && !site.not_now && offer.content == site.wanted));
          REQUIRE(plan.wave_of[i] <= static_cast<int>(plan.state.wave));
          REQUIRE_FALSE(closed_until(fleet.policy.windows, site.labels, {}, fleet.now));
          REQUIRE((i < 2 || !offer.content.starts_with("bad")));
        }
        if (!crashes || random.below(2)) site.offer = offer;
      }
      if (!crashes) REQUIRE(fleet.plan().offers.empty());
      for (WaveSite& site : fleet.sites)
        if (site.name == "s0" || random.below(2)) fleet.follow(site);
    }
    fleet.paused = false;
    for (WaveSite& site : fleet.sites) site.online = true, site.not_now = false;
    fleet.run(1h);
    const std::string last = fleet.sites[0].wanted;
    REQUIRE(fleet.running(last) == (last.starts_with("bad") ? 0 : 20));
    for (const WaveSite& site : fleet.sites) REQUIRE(site.health == SiteHealth::kHealthy);
  }
}

}  // namespace skerry::fleet::waves_test
