// DaemonController: one pod of each DaemonSet on every node that it is for.
#pragma once

#include <map>
#include <string>

#include "control/controllers/daemon_plan.h"
#include "control/controllers/fetch_ahead.h"
#include "control/controllers/node_monitor.h"
#include "control/controllers/owned_pods.h"
#include "control/controllers/part.h"
#include "lib/base/backoff.h"
#include "lib/base/thread.h"

namespace skerry::controllers {

class DaemonController final : public Part {
 public:
  DaemonController(Context& context, NodeMonitor& monitor);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  // Of one DaemonSet: which nodes' pods have failed, and how long the next ones there have to wait.
  struct Failures {
    int64_t generation = 0;
    Backoffs nodes{seconds(1), std::chrono::minutes(15)};
  };
  void on_node(const std::string& name);
  milliseconds time_to_wait(const api::Object& owner, const std::string& node);
  void note_failure(const Key& owner, const std::string& node);
  Status carry_out(const api::Object& owner, const Json& daemon_set, const std::string& hash, const DaemonPlan& plan);

  client::EventRecorder events_;
  FetchAhead ahead_;
  NodeMonitor& monitor_;
  OwnedPods pods_;
  Mutex mutex_;                               // guards the rest
  std::map<std::string, std::string> nodes_;  // what decides who may run there, encoded, which takes less memory
  std::map<Key, Failures> failures_;
};

}  // namespace skerry::controllers
