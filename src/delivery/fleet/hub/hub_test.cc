#include <doctest/doctest.h>

#include "delivery/fleet/hub/fleet_status.h"
#include "delivery/fleet/hub/registrar.h"

namespace skerry::fleet {

TEST_CASE("hub: a token is for its names alone, and is no token of a node") {
  const SiteToken one{.site = "shop-1"};
  SiteToken many{.site = "shop-*"};
  CHECK((one.is_for("shop-1", false) && one.is_for("shop-1", true) && !one.is_for("shop-10", false)));
  CHECK((many.is_for("shop-1", false) && !many.is_for("shop-1", true) && !many.is_for("ship-1", false)));
  many.limits.id = "abcdef";
  CHECK(SiteToken::from_secret(many.to_secret()).value().site == "shop-*");
  CHECK(!auth::LimitedToken::from_secret(many.to_secret()));
  CHECK(!SiteToken::from_secret(many.limits.to_secret()));
}

TEST_CASE("hub: a site's state follows its report, and a restarted hub reads back the same") {
  const std::pair<const char*, std::string> cases[] = {
      {R"({"tree":"new","health":"Healthy"})", "Healthy"},
      {R"({"tree":"old","health":"Healthy"})", "Progressing"},
      {R"({"tree":"new","health":"Splendid","state":"Healthy"})", "Progressing"},
      {R"({"tree":"old","health":"Healthy","held":"sale"})", "Held"},
      {R"({"tree":"old","health":"Healthy","waiting":"window"})", "Held"},
      {R"({"tree":"new","health":"Degraded","held":"sale"})", "Degraded"},
      {R"({"tree":"new","health":"Healthy","causes":[{"severity":"Warning"}]})", "Degraded"},
      {R"({"tree":"new","health":"Healthy","causes":[{"severity":"Info"}]})", "Healthy"},
  };
  for (const auto& one : cases) {
    SiteRecord site, restarted;
    site.online = true;
    site.offer.content = "new";
    CHECK(site.take_report(Json::parse(one.first), WallTime(seconds(5))));
    CHECK(std::string(site.state()) == one.second);
    restarted.take_status(site.status());
    CHECK(!restarted.take_report(Json::parse(one.first), WallTime(seconds(9))));
    CHECK(restarted.status().dump() == site.status().dump());
  }
}

TEST_CASE("hub: a fault that a commit cannot cause degrades the site and the Fleet, but not the revision") {
  SiteRecord site;
  site.name = "oslo";
  site.online = true;
  site.take_report(Json::parse(R"({"tree":"t","health":"Healthy","causes":[{"message":"stale","log":["a","b"]}]})"),
                   {});
  CHECK(site.health == SiteHealth::kHealthy);
  CHECK(json::str(site.status(), "health") == "Degraded");
  CHECK(json::str(site.status(), "message") == "stale; last log line: b");
  const std::vector<const SiteRecord*> sites{&site};
  const Json fleet = fleet_status({}, {.message = "complete"}, sites, "");
  CHECK(json::str(fleet, "state") == "Degraded");
  CHECK(json::str(fleet, "message").ends_with("degraded sites: 1 (oslo)"));

  site.online = false;
  CHECK(json::str(site.status(), "message")
            .starts_with("offline since 1970-01-01T00:00:00Z; last known state: Degraded"));
  CHECK(json::str(fleet_status({}, {.message = "complete"}, sites, ""), "message") ==
        "complete; offline sites: 1 (oslo)");
}

TEST_CASE("hub: a site's failed applications are known only if its report names them all") {
  const auto record_of = [](int total, const std::vector<std::string>& states) {
    Json report;
    report["applications"]["total"] = total;
    for (const std::string& state : states)
      report["applications"]["others"].push_back(Json{{"name", "app"}, {"state", state}});
    SiteRecord site;
    site.take_report(report, {});
    return site;
  };
  const SiteRecord whole = record_of(3, {"Degraded", "Degraded", "Degraded"});
  CHECK((whole.failed.size() == 3 && !whole.omits_applications));
  const SiteRecord cut = record_of(4, {"Degraded", "Degraded", "Degraded"});
  CHECK((cut.failed.empty() && cut.omits_applications));
  const SiteRecord mixed = record_of(4, {"Degraded", "Progressing", "Progressing"});
  CHECK((mixed.failed.size() == 1 && mixed.progressing.size() == 2 && mixed.omits_applications));
}

TEST_CASE("hub: the history has an entry for each rollout and each retry, and a limit") {
  Json fleet;
  int64_t second = 0;
  const auto plan = [&](const std::string& revision, WavePhase phase) {
    const WavePlan next{.state = {.revision = revision, .phase = phase}, .time = WallTime(seconds(++second))};
    fleet["status"] = fleet_status(fleet, next, {}, "");
    std::string text;
    for (const Json& entry : fleet["status"]["history"])
      text +=
          json::str(entry, "revision") + ":" + json::str(entry, "state") + (entry.contains("finishedAt") ? ". " : " ");
    return text;
  };
  CHECK(plan("a", WavePhase::kProgressing) == "a:Progressing ");
  CHECK(plan("b", WavePhase::kStopped) == "b:Stopped. a:Superseded. ");
  fleet["spec"]["attempt"] = 1;
  CHECK(plan("b", WavePhase::kComplete) == "b:Complete. b:Stopped. a:Superseded. ");
  const std::string finished = json::dump(fleet);
  plan("b", WavePhase::kComplete);
  CHECK(json::dump(fleet) == finished);
  for (int i = 0; i < 30; ++i) plan(std::to_string(i), WavePhase::kComplete);
  CHECK(fleet["status"]["history"].size() == 20);
}

TEST_CASE("hub: only the roll-out that is on its way is aborted, and only a stopped one tried again") {
  const auto after = [](WavePhase phase, const char* spec) {
    Json fleet;
    fleet["spec"] = Json::parse(spec);
    fleet["status"]["progress"] = WaveState{.revision = "b", .phase = phase}.to_json();
    return state_asked_for(fleet);
  };
  CHECK(after(WavePhase::kProgressing, R"({"abort":"b"})").phase == WavePhase::kStopped);
  CHECK(after(WavePhase::kProgressing, R"({"abort":"a"})").phase == WavePhase::kProgressing);
  CHECK(after(WavePhase::kComplete, R"({"abort":"b"})").phase == WavePhase::kComplete);
  CHECK(after(WavePhase::kStopped, R"({"attempt":1})").revision.empty());
  CHECK(after(WavePhase::kStopped, "{}").revision == "b");
  CHECK(after(WavePhase::kComplete, R"({"attempt":1})").revision == "b");
}

TEST_CASE("hub: a replacement machine learns whether the last report lists all claims") {
  const auto has_unlisted = [](const Json& report) {
    SiteRecord site, after_restart;
    site.take_report(report, {});
    after_restart.take_status(site.status());
    CHECK(after_restart.claims() == site.claims());
    return site.claims().contains("hasUnlistedClaims");
  };
  CHECK_FALSE(has_unlisted({{"tree", "a"}, {"claimsListed", true}}));
  CHECK_FALSE(has_unlisted({{"version", "earlier"}}));
  CHECK(has_unlisted({{"tree", "a"}}));
  CHECK(has_unlisted({{"claimsListed", false}}));
  CHECK(has_unlisted(
      {{"tree", "a"}, {"claimsListed", true}, {"namespacesWithoutBackups", std::vector<std::string>(9, "shop")}}));
}

TEST_CASE("hub: a replacement machine learns of the claims although an error has hidden the tree in the last report") {
  SiteRecord site;
  const Json failed = {{"problem", "input/output error"}, {"namespacesWithoutBackups", Json::array({"shop"})}};
  site.take_report(failed, {});
  CHECK(site.claims().empty());  // A cluster that joins keeps its own claims.
  site.take_report({{"tree", "a"}}, {});
  site.take_report(failed, {});
  CHECK(json::dump(site.claims()) == R"({"hasUnlistedClaims":true,"namespacesWithoutBackups":["shop"]})");
  SiteRecord after_restart;
  after_restart.take_status(site.status());
  CHECK(after_restart.claims() == site.claims());
  site.take_report({{"version", "whose tree is lost"}}, {});
  CHECK(site.claims().contains("hasUnlistedClaims"));
  site.take_report({{"claimsListed", true}}, {});
  CHECK(site.claims().empty());
}

}  // namespace skerry::fleet
