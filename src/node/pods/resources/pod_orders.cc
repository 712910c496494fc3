// Pods: those that the node stops of its own accord, as it is short of something or shuts down.
#include <algorithm>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/common/files.h"
#include "node/pods/pods.h"

namespace skerry::agent {

std::vector<Pods::Present> Pods::present() const {
  std::lock_guard l(mutex_);
  std::vector<Present> all;
  for (const auto& [uid, state] : states_) {
    const auto share = admitted_.find(uid);
    all.push_back({.pod = state->pod,
                   .limits_storage = share != admitted_.end() && share->second.limits_storage,
                   .ended = state->told_end || state->at_rest,
                   .stopping = state->order && !state->at_rest});
  }
  return all;
}

void Pods::order_stop(const std::string& uid, StopOrder order) {
  const StatePtr state = find_state(uid);
  if (!state) return;
  {
    std::lock_guard l(mutex_);
    state->order = std::make_shared<const StopOrder>(std::move(order));
    state->at_rest = false;
  }
  enqueue(uid);
}

void Pods::lift_orders() {
  {
    std::lock_guard l(mutex_);
    if (shutting_down_) return;
    for (auto& [uid, state] : states_)
      if (state->order && state->order->for_now) state->order = nullptr, state->at_rest = false;
  }
  enqueue_all();
}

void Pods::set_pressure(const NodePressure& pressure) {
  std::lock_guard l(mutex_);
  pressure_ = pressure;
}

void Pods::take_order(Pass& p) {
  State& s = *p.state;
  {
    std::lock_guard l(mutex_);
    p.order = s.order;
  }
  if (!p.order && s.fence) p.order = s.fence->order;
  if (std::exchange(s.taken, p.order) == p.order || !p.order || s.failure || is_terminal_status(p.old_status)) return;
  if (!p.order->for_now) s.failure = p.order->why;
  if (p.order->why.reason == "Evicted") tell(p.pod, "Warning", "Evicted", p.order->why.message);
}

// What the node has stopped and will start again is waiting, not terminated: from there the API lets not all come back.
void Pods::explain_stops(Pass& p) {
  if (p.ending) return;
  for (const auto& [name, id] : p.state->replaced)
    if (const auto* last = p.seen.newest(name); last && last->id == id)
      p.waiting.insert({name, {"ContainerCreating", ""}});
  for (const ContainerModel& c : p.model.apps)
    if (p.order && c.policy == RestartPolicy::kAlways) p.waiting[c.name] = {p.order->why.reason, p.order->why.message};
}

// Tokens, claims and devices stay: without the server they could not be had again.
void Pods::clear_for_new_start(Pass& p) {
  const auto clear = [&](const std::string& path) {
    Status done = unmount_below(path);
    if (done) done = remove_tree(path);
    if (!done) LOG_WARN("agent", "clearing " << p.model.full_name() << ": " << done.error().message);
  };
  if (Status done = parts_.volumes.clear_empty_dirs(p.model.uid); !done)
    LOG_WARN("agent", "clearing " << p.model.full_name() << ": " << done.error().message);
  clear(parts_.volumes.pod_directory(p.model.uid) + "/containers");
  clear(log_directory(p.pod));
  for (const auto& c : p.seen.containers) (void)parts_.runtime.remove_container(c.id);
  p.state->mounted.reset();
}

// All of it has stopped, and that is said.
void Pods::complete_order(Pass& p) {
  State& s = *p.state;
  if (p.order->clears && p.seen.sandbox) {
    if (p.ending) remove_everything(p.model.uid, log_directory(p.pod));
    else clear_for_new_start(p);
  }
  std::lock_guard l(mutex_);
  s.at_rest = s.order == p.order;
  came_to_rest_.notify_all();
}

void Pods::shut_down(bool critical, milliseconds patience) {
  {
    std::lock_guard l(mutex_);
    shutting_down_ = true;
  }
  std::set<std::string> running;
  for (const auto& sandbox : parts_.runtime.list_sandboxes())
    if (sandbox.state == runtime::SandboxState::kReady) running.insert(sandbox.config.pod_uid);
  std::vector<StatePtr> awaited;
  for (const Present& one : present()) {
    const std::string& uid = one.pod->meta().uid;
    const Json pod = one.pod->json();
    const StatePtr state = find_state(uid);
    if (!state || one.ended || is_critical(pod) != critical) continue;
    order_stop(uid, {.why = {"Terminated", "Pod was terminated in response to imminent node shutdown."},
                     .most_grace_s = std::chrono::ceil<seconds>(patience).count(),
                     .for_now = json::str(pod, {"spec", "restartPolicy"}) != "Never" || !running.contains(uid)});
    if (running.contains(uid)) awaited.push_back(state);
  }
  const auto all_rest = [&] { return std::all_of(awaited.begin(), awaited.end(), [](auto& s) { return s->at_rest; }); };
  constexpr auto kToBeKilled = seconds(3);
  std::unique_lock l(mutex_);
  if (!came_to_rest_.wait_for(l, patience + kToBeKilled, all_rest))
    LOG_WARN("agent", "not all pods have stopped in time");
}

}  // namespace skerry::agent
