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

}  // namespace skerry::fleet
