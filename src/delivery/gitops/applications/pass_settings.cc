// A new release waits until the Application has the settings that belong to its files.
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/settings_check.h"
#include "kube/api/pod.h"

namespace skerry::gitops {

// `inputs` identifies what waits for them. Settings that are overdue count as stalled.
Result<PendingSettings> ApplicationPass::pending_settings(const std::string& inputs) {
  const bool is_first_rendering = json::str(saved_status_, {"progress", "latest"}).empty();
  if (is_first_rendering || findings_.suspended) return PendingSettings();
  Memory::SettingsWait& wait = memory_.settings_wait;
  if (wait.inputs != inputs) wait = {.inputs = inputs};
  SettingsCheck check(
      {shared_.context.client, shared_.sources, shared_.translator, shared_.intents, account_, parents_}, application_,
      wait.fetches);
  PendingSettings pending = TRY(check.run(intent_));
  if (std::exchange(wait.message, pending.message) != pending.message || pending.state != PendingSettings::kExpected)
    wait.since = now_;
  if (now_ - wait.since > std::max<std::chrono::nanoseconds>(timeout_of(spec_), seconds(300)))
    pending.state = PendingSettings::kStalled;
  return pending;
}

// Notes the obstacle.
void ApplicationPass::wait_for_settings(const PendingSettings& pending) {
  constexpr milliseconds kShortestPoll{50}, kLongestPoll{30000};
  if (pending.state == PendingSettings::kStalled) {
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
  Memory::SettingsWait& wait = memory_.settings_wait;
  const auto waited = std::chrono::ceil<milliseconds>(now_ - wait.since);
  wait.poll = std::clamp(wait.poll * 2, kShortestPoll, kLongestPoll);
  again_in(pending.state == PendingSettings::kExpected ? std::clamp(waited, kShortestPoll, kLongestPoll) : wait.poll);
}

// If it has to wait, the obstacle is noted.
Result<bool> ApplicationPass::awaits_settings(const Release& latest, const std::string& occasion) {
  const PendingSettings pending = TRY(pending_settings(record_.inputs));
  if (pending.state == PendingSettings::kNone) return false;
  if (pending.state == PendingSettings::kStalled) {
    // The parent may have failed because it needs this release, for example for a CRD.
    if (occasion == "rollback" || !prunes_or_runs_hooks(latest, occasion)) return false;
    if (is_confirmed(kSettingsToken + tree::digest_of(std::to_string(record_.run) + record_.inputs).substr(0, 12)))
      return false;
  }
  wait_for_settings(pending);
  return true;
}

// New files may not render with the old path or values. That is a failure only if no new ones are coming.
Status ApplicationPass::postpone_render_failure() {
  if (json::str(api::find_condition(application_, "Ready"), "reason") == "RenderFailed") return {};
  const PendingSettings pending = TRY(pending_settings(memory_.rendered_for));
  if (pending.state > PendingSettings::kStalled) wait_for_settings(pending);
  return {};
}

bool ApplicationPass::prunes_or_runs_hooks(const Release& release, const std::string& occasion) const {
  if (std::ranges::count(steps_of(release, occasion, rules_), ReleaseStep::kHook, &ReleaseStep::kind) > 0) return true;
  return json::boolean(spec_, "prune") && current_ &&
         !std::ranges::includes(object_keys(release), object_keys(*current_));
}

}  // namespace skerry::gitops
