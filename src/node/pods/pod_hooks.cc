// Pods: running the postStart and preStop hooks of containers.
#include "node/pods/lifecycle_hook.h"
#include "node/pods/pods.h"

namespace skerry::agent {

bool Pods::start_hook(Pass& p, Hook hook, const std::string& name, const std::string& id, milliseconds timeout) {
  const bool post_start = hook == Hook::kPostStart;
  const Json& container = find_container(p.pod, name);
  const Json& handler = json::find(container, {"lifecycle", post_start ? "postStart" : "preStop"});
  if (!handler.is_object()) return false;
  const auto running = post_start ? &State::hook_running : &State::pre_stop_running;
  {
    std::lock_guard l(mutex_);
    (*p.state.*running).insert(id);
  }
  auto done = [this, state = p.state, uid = p.model.uid, name, id, post_start, running](const HookResult& result) {
    std::unique_lock l(mutex_);
    (*state.*running).erase(id);
    if (result.failed && post_start) state->hook_failed.insert(id);
    const api::ObjectPtr pod = state->pod;
    l.unlock();
    // As in kubelet, the events leave out the hook's output, which may hold secrets.
    const std::string title = post_start ? "PostStartHook" : "PreStopHook";
    if (result.failed) tell(pod->json(), "Warning", "Failed" + title, title + " failed", name);
    if (!result.http_fallback.empty()) tell(pod->json(), "Warning", "LifecycleHTTPFallback", result.http_fallback);
    enqueue(uid);
  };
  const ProbeTarget target{id, p.facts.pod_ip, container, p.state->hooks[id].get_token()};
  run_hook(parts_.runtime, parts_.tasks, handler, target, timeout, std::move(done));
  return true;
}

// A request to a server that does not respond would otherwise keep its thread after the container has exited.
void Pods::cancel_hooks(State& state, const std::string& id) {
  if (auto entry = state.hooks.extract(id)) entry.mapped().request_stop();
}

}  // namespace skerry::agent
