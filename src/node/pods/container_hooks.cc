#include "node/pods/container_hooks.h"

#include <set>

#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "node/common/files.h"
#include "node/pods/lifecycle_hook.h"

namespace skerry::agent {
namespace {

// As in kubelet, the events leave out the hook's output, which may hold secrets.
void record_hook_events(client::EventRecorder& events, const api::Object& pod, const std::string& container,
                        ContainerHooks::Type type, const HookResult& result) {
  const std::string title = type == ContainerHooks::Type::kPostStart ? "PostStartHook" : "PreStopHook";
  if (result.failed) record_pod_event(events, pod.json(), "Warning", "Failed" + title, title + " failed", container);
  if (!result.http_fallback.empty())
    record_pod_event(events, pod.json(), "Warning", "LifecycleHTTPFallback", result.http_fallback);
}

// The file holds the ID of the container of this name from the start of its postStart hook until that succeeds.
std::string post_start_file(const PodSync& sync, const std::string& name) {
  return sync.deps.volumes.pod_directory(sync.uid()) + "/post-start." + name;
}

bool is_post_start_pending(const std::string& file, const std::string& id) {
  return read_file(file).value_or(std::string()) == id;
}

}  // namespace

class ContainerHooks::Results {
 public:
  void started(Type type, const std::string& id) EXCLUDES_LOCK(mutex_) {
    MutexLock lock(mutex_);
    running_.emplace(type, id);
  }

  void returned(Type type, const std::string& id, const HookResult& result) EXCLUDES_LOCK(mutex_) {
    MutexLock lock(mutex_);
    running_.erase({type, id});
    if (result.failed && type == Type::kPostStart) failed_.insert(id);
  }

  bool is_running(Type type, const std::string& id) const EXCLUDES_LOCK(mutex_) {
    MutexLock lock(mutex_);
    return running_.contains({type, id});
  }

  void observe(Observed& seen) EXCLUDES_LOCK(mutex_) {
    MutexLock lock(mutex_);
    for (const runtime::ContainerInfo& container : seen.containers) {
      if (failed_.contains(container.id)) seen.hook_failed.insert(container.id);
      if (container.state == runtime::ContainerState::kRunning && running_.contains({Type::kPostStart, container.id}))
        seen.hook_running.insert(container.id);
    }
    failed_ = seen.hook_failed;  // Forgets the containers that have been removed.
  }

 private:
  mutable Mutex mutex_;
  std::set<std::pair<Type, std::string>> running_ GUARDED_BY(mutex_);
  std::set<std::string> failed_ GUARDED_BY(mutex_);
};

bool ContainerHooks::start(const PodSync& sync, Type type, const std::string& name, const std::string& id,
                           milliseconds timeout) {
  const Json& container = find_container(sync.pod, name);
  const Json& handler = json::find(container, {"lifecycle", type == Type::kPostStart ? "postStart" : "preStop"});
  if (!handler.is_object()) return false;
  if (!results_) results_ = std::make_shared<Results>();
  results_->started(type, id);
  const std::string file = post_start_file(sync, name);
  if (type == Type::kPostStart && make_directories(sync.deps.volumes.pod_directory(sync.uid()), 0700))
    (void)write_file_atomic(file, id);
  auto done = [results = results_, record = record_, enqueue = enqueue_, events = &sync.deps.events, type, name, id,
               file](const HookResult& result) {
    if (type == Type::kPostStart && !result.failed && is_post_start_pending(file, id)) (void)os::remove_file(file);
    results->returned(type, id, result);
    const api::ObjectPtr pod = record->snapshot().pod;
    record_hook_events(*events, *pod, name, type, result);
    enqueue(pod->meta().uid);
  };
  const ProbeTarget target{id, sync.facts.pod_ip, container, cancellations_[id].get_token()};
  run_hook(sync.deps.runtime, sync.deps.tasks, handler, target, timeout, std::move(done));
  return true;
}

bool ContainerHooks::repeat_interrupted(const PodSync& sync, milliseconds timeout) {
  if (std::exchange(has_repeated_, true)) return false;
  bool started = false;
  for (const runtime::ContainerInfo& container : sync.seen.containers) {
    if (container.state != runtime::ContainerState::kRunning) continue;
    const std::string& name = container.config.name;
    if (is_post_start_pending(post_start_file(sync, name), container.id))
      started = start(sync, Type::kPostStart, name, container.id, timeout) || started;
  }
  return started;
}

void ContainerHooks::observe(Observed& seen) {
  if (results_) results_->observe(seen);
}

bool ContainerHooks::pre_stop_running(const std::string& id) const {
  return results_ && results_->is_running(Type::kPreStop, id);
}

void ContainerHooks::cancel(const std::string& id) {
  if (auto entry = cancellations_.extract(id)) entry.mapped().request_stop();
}

void ContainerHooks::cancel_all() {
  for (auto& [id, source] : cancellations_) source.request_stop();
  cancellations_.clear();
}

}  // namespace skerry::agent
