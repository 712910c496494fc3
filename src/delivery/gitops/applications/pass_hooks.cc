// Hooks: running them, removing them, and Argo CD's hooks that run after a failure.
#include <algorithm>

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/prune.h"
#include "delivery/render/objects.h"

namespace skerry::gitops {
namespace {

constexpr char kHookRun[] = "skerry.io/run";  // on a hook: for which step of which run it was made
constexpr char kHookLifetime[] = "ttlSecondsAfterFinished";
constexpr int64_t kShortestHookLifetime = 60;  // seconds; so that its end is seen

bool has_moment(const Release::Item& item, const char* moment) { return std::ranges::count(item.hooks, moment) > 0; }

}  // namespace

// A hook with generateName has another name in each run, and the same after a restart.
Json ApplicationPass::hook_object(const Release::Item& item, int64_t run) const {
  Json object = item.object();
  const std::string prefix = json::str(object, {"metadata", "generateName"}).substr(0, render::kLongestHookPrefix);
  if (!prefix.empty() && item.id.name.starts_with(prefix + render::kGeneratedHookMark))
    object["metadata"]["name"] = prefix + tree::digest_of(self_.uid + item.id.name + std::to_string(run)).substr(0, 8);
  return object;
}

// Starts it unless it is there for this step of this run. A `failed` hook that is gone is not started again.
Result<Health> ApplicationPass::run_hook(Json object, const std::string& step, bool secretive, bool failed) {
  const ObjectId id = ObjectId::of(object);
  const std::string run = self_.uid + "/" + step;
  const Json live = TRY(account_.get(id));
  if (annotation_in(live, kHookRun) == run) {
    const Health health = health_of_hook(live);
    return health.state == Health::kHealthy ? health : with_pod_faults(live, health);
  }
  if (failed) return Health{Health::kDegraded, "it has failed", true};
  TRY(account_.check_claim(live));
  const bool runs = id.is("batch", "Job") || id.is("", "Pod");
  if (!live.is_null() && (runs || !is_kept(live))) {
    TRY(account_.remove(live));
    return Health{Health::kProgressing, "the hook of an earlier run is being deleted"};
  }
  object["metadata"]["annotations"][kHookRun] = run;
  if (json::integer(object, {"spec", kHookLifetime}, kShortestHookLifetime) < kShortestHookLifetime)
    object["spec"][kHookLifetime] = kShortestHookLifetime;
  return health_of_hook(TRY(account_.apply(std::move(object), secretive)));
}

Health ApplicationPass::run_hook_of_step(const Release::Item& item, size_t step) {
  Json object = hook_object(item, record_.run);
  const ObjectId id = ObjectId::of(object);
  const Result<Health> ran = run_hook(std::move(object), std::to_string(record_.run) + "/" + std::to_string(step),
                                      current_->secretive, !record_.failed.empty() && !record_.has_returned());
  return observe(id, ran ? *ran : trouble(ran.error()));
}

// Argo CD starts the Sync hooks of a wave together with its objects, which may need them to become healthy. Each hook
// is judged when its own step comes, so one that would be gone by then is not started early.
void ApplicationPass::start_hooks_beside(const std::vector<ReleaseStep>& steps) {
  const ReleaseStep& wave = steps[record_.step];
  if (wave.kind != ReleaseStep::kWave || wave.items.empty() || record_.step == 0 || !record_.failed.empty()) return;
  if (wave.restores) return;
  for (size_t i = record_.step + 1; i < steps.size() && steps[i].kind == ReleaseStep::kHook; ++i) {
    const Release::Item& item = *steps[i].items[0];
    if (!has_moment(item, "sync") || item.wave != wave.items[0]->wave) return;
    if (json::find(item.object(), {"spec", kHookLifetime}).is_null()) run_hook_of_step(item, i);
  }
}

Status ApplicationPass::clear_hook(const Json& object, bool succeeded) {
  const Json live = TRY(account_.get(ObjectId::of(object)));
  return account_.owns(live) && hook_is_removed(live, succeeded) && !is_kept(live) ? account_.remove(live) : Status();
}

Status ApplicationPass::clear_hooks(const ReleaseStep& step, bool succeeded) {
  for (const Release::Item* item : step.items) TRY(clear_hook(hook_object(*item, record_.run), succeeded));
  return {};
}

// The SyncFail hooks of the release that has failed, one after the other, whatever becomes of each.
Status ApplicationPass::run_failure_hooks() {
  if (record_.failed_run == 0 || !latest_ || record_.latest != record_.failed || findings_.suspended) return {};
  std::vector<Json> hooks;
  for (const Release::Item& item : latest_->items)
    if (has_moment(item, "syncfail")) hooks.push_back(hook_object(item, record_.failed_run));
  std::vector<bool> succeeded;
  for (const Json& hook : hooks) {
    const std::string step = std::to_string(record_.failed_run) + "/failed";
    const Result<Health> ran = run_hook(hook, step, latest_->secretive, succeeded.size() < record_.failure_step);
    const Health health = ran ? *ran : trouble(ran.error());
    if (health.state != Health::kHealthy && !health.final) return {};
    succeeded.push_back(health.state == Health::kHealthy);
    record_.failure_step = std::max(record_.failure_step, succeeded.size());
  }
  if (!hooks.empty()) TRY(save());  // or a hook that is gone would run again after a crash
  for (size_t i = 0; i < hooks.size(); ++i)
    if (Status cleared = clear_hook(hooks[i], succeeded[i]); !cleared)
      tell(true, "HookNotRemoved", cleared.error().message);
  record_.failed_run = 0;
  return {};
}

}  // namespace skerry::gitops
