// A new release waits until the Application has the settings that belong to its files.
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/settings_check.h"

namespace skerry::gitops {

// If it has to wait, the obstacle is noted.
Result<bool> ApplicationPass::awaits_settings(const Release& latest, const std::string& occasion) {
  constexpr milliseconds kShortestPoll{50}, kLongestPoll{30000};
  const bool is_first_rendering = json::str(saved_status_, {"progress", "latest"}).empty();
  if (is_first_rendering || findings_.suspended) return false;
  Memory::SettingsWait& wait = memory_.settings_wait;
  if (wait.inputs != record_.inputs) wait = {.inputs = record_.inputs};
  SettingsCheck check(
      {shared_.context.client, shared_.sources, shared_.translator, shared_.intents, account_, parents_}, application_,
      wait.fetches);
  const PendingSettings pending = TRY(check.run(intent_));
  if (std::exchange(wait.message, pending.message) != pending.message || pending.state != PendingSettings::kExpected)
    wait.since = now_;
  if (pending.state == PendingSettings::kNone) return false;

  const auto waited = std::chrono::ceil<milliseconds>(now_ - wait.since);
  const auto limit = std::max<std::chrono::nanoseconds>(timeout_of(spec_), seconds(300));
  if (pending.state == PendingSettings::kStalled || waited > limit) {
    // The parent may have failed because it needs this release, for example for a CRD.
    if (occasion == "rollback" || !prunes_or_runs_hooks(latest, occasion)) return false;
    if (is_confirmed(kSettingsToken + tree::digest_of(std::to_string(record_.run) + record_.inputs).substr(0, 12)))
      return false;
    hinder("DependencyNotReady",
           pending.message + ", and without that change this revision would delete objects or run hooks" +
               how_to_confirm(),
           false);
  } else {
    hinder("Progressing", pending.message, false);
    if (pending.awaited.empty()) intent_.expects_settings = true;
    else intent_.awaited.insert(pending.awaited);
  }
  // No watch reports a change of another Application's intent.
  wait.poll = std::clamp(wait.poll * 2, kShortestPoll, kLongestPoll);
  again_in(pending.state == PendingSettings::kExpected ? std::clamp(waited, kShortestPoll, kLongestPoll) : wait.poll);
  return true;
}

bool ApplicationPass::prunes_or_runs_hooks(const Release& release, const std::string& occasion) const {
  if (std::ranges::count(steps_of(release, occasion, rules_), ReleaseStep::kHook, &ReleaseStep::kind) > 0) return true;
  return json::boolean(spec_, "prune") && current_ &&
         !std::ranges::includes(object_keys(release), object_keys(*current_));
}

}  // namespace skerry::gitops
