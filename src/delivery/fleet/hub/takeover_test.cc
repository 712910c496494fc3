#include "delivery/fleet/hub/takeover.h"

#include <doctest/doctest.h>

namespace skerry::fleet {

TEST_CASE("takeover: a new leader waits for most sites, and a restarted hub for all") {
  CHECK_FALSE(waits_for_sites(HubStart::kTakeover, {100, 0}, seconds(0)));
  CHECK(waits_for_sites(HubStart::kTakeover, {100, 1}, seconds(2)));
  CHECK_FALSE(waits_for_sites(HubStart::kTakeover, {100, 1}, seconds(4)));
  CHECK(waits_for_sites(HubStart::kTakeover, {100, 51}, seconds(50)));
  CHECK(waits_for_sites(HubStart::kRestart, {100, 1}, seconds(50)));
  CHECK_FALSE(waits_for_sites(HubStart::kRestore, {100, 100}, seconds(61)));
}

TEST_CASE("takeover: sites probe while a rollout moves, and not through a long soak") {
  const WallTime began(seconds(1000000));
  const RolloutPolicy policy{.waves = {{.name = "all", .soak = seconds(7200)}}};
  WaveState state{.phase = WavePhase::kProgressing, .wave_began = began, .soak_began = began};
  const auto after = [&](int elapsed) { return plan_probes(policy, state, began, began + seconds(elapsed)); };
  CHECK(after(1).probe);
  CHECK((!after(600).probe && after(600).until == began + seconds(7080)));
  CHECK(after(7080).probe);
  CHECK((!after(9000).probe && !after(9000).until));
  CHECK(plan_probes(policy, state, began + seconds(8999), began + seconds(9000)).probe);
  state.phase = WavePhase::kComplete;
  CHECK_FALSE(after(1).probe);
}

TEST_CASE("takeover: a Fleet is not Complete by reports that the hub has not received") {
  const Json stored = Json::parse(R"({"state":"Complete","message":"complete","sites":{"healthy":3}})");
  CHECK(with_doubts(stored, {.sites_by_state = {{"Healthy", 3}}, .snapshot = "s"})["message"] == "complete");
  const Json unheard = with_doubts(stored, {.sites_by_state = {{"Healthy", 1}, {kStateUnknown, 2}}});
  CHECK((unheard["state"] == kStateUnknown && unheard["sites"]["healthy"] == 1));
  const Json restored = with_doubts(stored, {.snapshot = "evening", .ahead = {"oslo"}});
  CHECK(restored["state"] == kStateUnknown);
  CHECK(json::str(restored, "message").starts_with("the hub was restored from evening; sites that run"));
}

}  // namespace skerry::fleet
