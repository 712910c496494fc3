#include "node/pods/replacements.h"

#include <chrono>

#include "node/pods/resources/resize_plan.h"

namespace skerry::agent {
namespace {

// Clients that change an image and continue to edit the pod rely on the time that a kubelet takes to react.
constexpr milliseconds kImageChangeDelay(250);

// A change of the spec may be what ends a crash loop.
void reset_backoff_of_changed(const PodSync& sync, RestartBackoff& backoff) {
  for (const auto* list : {&sync.model.inits, &sync.model.apps})
    for (const ContainerModel& container : *list) {
      const auto* last = sync.seen.newest(container.name);
      if (!last || last->state != runtime::ContainerState::kExited) continue;
      if (is_outdated(*last, find_container(sync.pod, container.name))) backoff.reset(container.name);
    }
}

}  // namespace

std::vector<Plan::Kill> Replacements::changed_images(PodSync& sync) {
  std::vector<Plan::Kill> kills = with_other_image(sync.pod, sync.model, sync.seen);
  if (kills.empty()) {
    images_due_.reset();
    return {};
  }
  const MonoTime now = sync.deps.clock.mono();
  if (!images_due_) images_due_ = now + kImageChangeDelay;
  if (now >= *images_due_) return kills;
  sync.defer_status = true;
  sync.requeue_after(std::chrono::ceil<milliseconds>(*images_due_ - now));
  return {};
}

void Replacements::replace(PodSync& sync, const std::vector<Plan::Kill>& kills, RestartBackoff& backoff) {
  for (const Plan::Kill& kill : kills) {
    replaced_[kill.name] = kill.id;
    backoff.reset(kill.name);
  }
  reset_backoff_of_changed(sync, backoff);
  for (ContainerModel& container : sync.model.apps)
    if (is_being_replaced(sync.seen, container.name)) container.policy = RestartPolicy::kAlways;
}

void Replacements::mark_waiting(PodSync& sync) const {
  if (sync.ending) return;
  for (const auto& [name, id] : replaced_)
    if (is_being_replaced(sync.seen, name)) sync.waiting.insert({name, {"ContainerCreating", ""}});
}

bool Replacements::is_being_replaced(const Observed& seen, const std::string& name) const {
  const auto replaced = replaced_.find(name);
  if (replaced == replaced_.end()) return false;
  const auto* last = seen.newest(name);
  return last && last->id == replaced->second;
}

}  // namespace skerry::agent
