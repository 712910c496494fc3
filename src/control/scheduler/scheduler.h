// Scheduler: tells the planner (control/scheduler/planner.h) what the caches hear, and writes what it decides.
//
// Threads: decisions are made one after the other; up to 16 pods are written at once, so that one commit of the store
// serves many. Handlers run on the caches' threads. The planner is inside one mutex, under which nothing waits.
#pragma once

#include "control/scheduler/binding_events.h"
#include "control/scheduler/planner.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "lib/base/executor.h"
#include "lib/base/thread.h"

namespace skerry::scheduler {

class Scheduler final : public client::Reconciler, private Waker {
 public:
  // The caches have not been started. Work on the executor waits for the store.
  Scheduler(client::Client& client, client::CacheSet& caches, Executor& executor, Random& random,
            const std::vector<Profile>& profiles = {Profile()});
  ~Scheduler() override;

  void start();
  void stop();

  // Writes what is due for a pod; or, for the empty key, decides.
  Result<client::Outcome> reconcile(const client::Key& key) override;

 private:
  // Calls `f` with the lock held, and sets going whatever is due then.
  void with_planner(const std::function<void(Planner&)>& f);
  void wake(const Extension& extension) override;
  void on_pod(const api::ObjectPtr& before, const api::ObjectPtr& after);
  Status bind(const Task& task);
  Status explain(const Task& task);
  Status evict(const Eviction& eviction);
  // Unless both are so already. Conflict if the pod has changed.
  Status write_condition(const api::Object& pod, Json condition, const std::string& nominated);
  void tell(const std::string& profile, const api::Object& pod, std::string_view type, std::string_view reason,
            const std::string& message);

  client::Client& client_;
  client::CacheSet& caches_;
  client::Cache& services_;
  const Clock& clock_;
  std::map<std::string, client::EventRecorder> events_;  // by profile
  BindingEvents binding_events_;
  RecentShapes shapes_;  // used by the handler of pods alone
  client::Controller decider_, writer_;

  Mutex mutex_;  // guards the planner
  Planner planner_;
};

}  // namespace skerry::scheduler
