#include "node/pods/container_stopper.h"

#include <algorithm>
#include <cassert>
#include <chrono>
#include <cstdint>

#include "lib/base/log.h"

namespace skerry::agent {
namespace {

// The time between the signal and SIGKILL if a hook or other containers have used up the grace period.
constexpr seconds kMinimumGrace(2);

int64_t pod_grace_s(const PodSync& sync) {
  const Json& deletion = json::find(sync.pod, {"metadata", "deletionGracePeriodSeconds"});
  if (sync.leaving() && deletion.is_number_integer()) return std::max<int64_t>(0, deletion.get<int64_t>());
  return std::max<int64_t>(0, json::integer(sync.pod, {"spec", "terminationGracePeriodSeconds"}, 30));
}

bool is_seen_running(const Observed& seen, const std::string& id) {
  return std::ranges::any_of(seen.containers, [&](const runtime::ContainerInfo& container) {
    return container.id == id && container.state == runtime::ContainerState::kRunning;
  });
}

}  // namespace

void ContainerStopper::stop(PodSync& sync, const std::vector<Plan::Kill>& kills, const std::vector<Plan::Kill>& later) {
  for (const auto* list : {&kills, &later})
    for (const Plan::Kill& kill : *list) begin(sync, kill);
  for (auto& [id, stop] : stops_) {
    const MonoTime now = sync.deps.clock.mono();
    const bool waits = std::ranges::count(later, id, &Plan::Kill::id) > 0;
    if (stop.waits_for_others && !waits && !stop.signalled && stop.grace.count() > 0)
      stop.deadline = std::max(stop.deadline, now + kMinimumGrace);
    stop.waits_for_others = waits;
    if (!is_seen_running(sync.seen, id)) continue;
    signal_if_due(sync, id, stop, now);
    kill_if_due(sync, id, stop, now);
  }
}

void ContainerStopper::begin(const PodSync& sync, const Plan::Kill& kill) {
  const int64_t limit_s = sync.stop_request ? sync.stop_request->max_grace_s : INT32_MAX;
  const seconds grace(std::min(kill.grace_s.value_or(pod_grace_s(sync)), limit_s));
  const auto [entry, is_new] = stops_.try_emplace(kill.id);
  Stop& stop = entry->second;
  if (is_new) {
    const MonoTime now = sync.deps.clock.mono();
    stop = {.name = kill.name, .began = now, .deadline = now + grace, .grace = grace};
    sync.record_event("Normal", "Killing", kill.message, kill.name);
    stop.waits_for_hook =
        grace.count() > 0 && hooks_.start(sync, ContainerHooks::Type::kPreStop, kill.name, kill.id, grace);
  } else if (grace < stop.grace) {  // For example, the pod was deleted again with a shorter grace period.
    stop.grace = grace;
    stop.deadline = std::min(stop.deadline, stop.began + grace);
  }
}

void ContainerStopper::signal_if_due(const PodSync& sync, const std::string& id, Stop& stop, MonoTime now) const {
  if (stop.waits_for_hook && !hooks_.pre_stop_running(id)) {
    stop.waits_for_hook = false;
    stop.deadline = std::max(stop.deadline, now + kMinimumGrace);
  }
  const bool waits = stop.waits_for_hook || stop.waits_for_others;
  if (stop.signalled || (waits && now < stop.deadline)) return;
  if (waits && stop.grace.count() > 0) stop.deadline = now + kMinimumGrace;
  stop.waits_for_hook = false;
  stop.signalled = true;
  if (now >= stop.deadline) return;
  if (Status sent = sync.deps.runtime.signal_container(id); !sent)
    LOG_WARN("agent", "cannot signal container " << stop.name << " of pod " << sync.model.full_name() << ": "
                                                 << sent.error().message);
}

void ContainerStopper::kill_if_due(PodSync& sync, const std::string& id, const Stop& stop, MonoTime now) {
  if (now < stop.deadline) {
    sync.requeue_after(std::chrono::duration_cast<milliseconds>(stop.deadline - now) + milliseconds(5));
    return;
  }
  assert(stop.signalled);
  const Status killed = sync.deps.runtime.stop_container(id, milliseconds(0));
  if (!killed)
    LOG_WARN("agent", "cannot kill container " << stop.name << " of pod " << sync.model.full_name() << ": "
                                               << killed.error().message);
  sync.requeue_after(killed ? milliseconds(1) : seconds(1));
}

void ContainerStopper::forget_exited(const Observed& seen) {
  for (const runtime::ContainerInfo& container : seen.containers) {
    if (container.state == runtime::ContainerState::kRunning) continue;
    stops_.erase(container.id);
    hooks_.cancel(container.id);
  }
}

}  // namespace skerry::agent
