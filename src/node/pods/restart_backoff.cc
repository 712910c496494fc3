#include "node/pods/restart_backoff.h"

#include <chrono>
#include <utility>

namespace skerry::agent {

void RestartBackoff::observe(Observed& seen, MonoTime now) {
  std::map<std::string, MonoTime> exited_at;
  for (const runtime::ContainerInfo& container : seen.containers) {
    if (container.state != runtime::ContainerState::kExited) continue;
    const auto known = exited_at_.find(container.id);
    const MonoTime time = known == exited_at_.end() ? now : known->second;
    exited_at[container.id] = time;
    seen.ended_for[container.id] = std::chrono::duration_cast<milliseconds>(now - time);
  }
  exited_at_ = std::move(exited_at);
}

std::map<std::string, milliseconds> RestartBackoff::delays(const PodSync& sync) const {
  std::map<std::string, milliseconds> by_name;
  for (const auto* list : {&sync.model.inits, &sync.model.apps})
    for (const ContainerModel& container : *list)
      if (const auto* last = sync.seen.newest(container.name))
        if (const auto exited = exited_at_.find(last->id); exited != exited_at_.end())
          by_name[container.name] = backoffs_.delay(container.name, exited->second);
  return by_name;
}

void RestartBackoff::record_events(const PodSync& sync, const Plan& plan) {
  for (const auto& [name, why] : plan.waiting)
    if (announced_.insert(name).second)
      sync.record_event("Warning", "BackOff",
                        "Back-off restarting failed container " + name + " in pod " + sync.model.full_name(), name);
}

void RestartBackoff::started(const PodSync& sync, const std::string& name) {
  announced_.erase(name);
  const auto* last = sync.seen.newest(name);
  if (!last || fenced_.contains(last->id)) return;
  const MonoTime now = sync.deps.clock.mono();
  const auto exited = exited_at_.find(last->id);
  backoffs_.next(name, now, exited == exited_at_.end() ? now : exited->second);
}

void RestartBackoff::fenced(const Observed& seen) {
  fenced_.clear();
  for (const runtime::ContainerInfo& container : seen.containers) {
    fenced_.insert(container.id);
    reset(container.config.name);
  }
}

}  // namespace skerry::agent
