// Probes: when to probe what, and what came of it.
//
// Each probe has either one timer or one running attempt on the pool. The pool shares neither threads nor timers with
// pod workers and must not queue work, so a probe or hook that hangs delays nothing but itself. Results that change
// what a pod's worker should do are reported through `changed`.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/executor.h"
#include "lib/json/json.h"
#include "node/pods/prober.h"

namespace skerry::agent {

class NodeMetrics;

enum class ProbeType { kLiveness, kReadiness, kStartup };

// Consecutive results against thresholds. Pure.
class ProbeCounter {
 public:
  // `was_good`: the verdict before the agent started anew.
  ProbeCounter(ProbeType type, int success_threshold, int failure_threshold, bool was_good = false)
      : success_threshold_(success_threshold),
        failure_threshold_(failure_threshold),
        good_(was_good || type == ProbeType::kLiveness) {}
  // True if the verdict has changed.
  bool add(bool success);
  bool good() const { return good_; }      // readiness: ready; startup: started; liveness: alive
  bool failed() const { return failed_; }  // the failure threshold was reached

 private:
  int success_threshold_, failure_threshold_;
  bool good_;
  bool failed_ = false;
  bool last_ = false;
  int run_ = 0;
};

// What the pod's status last said of just this container, readiness or startup: an agent that starts anew goes on with
// it, so that no pod loses its place in Services for the moment until it has been probed again.
bool was_good(const Json& pod_status, const std::string& container, const std::string& container_id, ProbeType type);

// What the probes say of a running container.
struct ProbeView {
  bool started = true;
  bool ready = true;
  std::optional<ProbeType> failed;             // liveness or startup: to be restarted
  std::optional<int64_t> termination_grace_s;  // of the probe that failed
};

class Probes {
 public:
  struct Running {
    std::string name, id;
    int32_t pid = 0;  // its first process
  };
  using Changed = std::function<void(const std::string& pod_uid)>;
  using Warn = std::function<void(const std::string& pod_uid, const std::string& container, const char* reason,
                                  const std::string& message)>;

  Probes(runtime::Runtime& runtime, Executor& pool, const Clock& clock, Changed changed, Warn warn,
         std::function<bool(const std::string& pod_uid)> is_frozen = nullptr,
         std::shared_ptr<NodeMetrics> metrics = nullptr);
  ~Probes();

  // These containers of the pod run now: probes of others end, those of new ones begin. `ending`: of a pod that ends
  // only readiness is still probed. `status`: what was last said of the pod.
  void watch(const std::string& pod_uid, const Json& pod, const Json& status, const std::string& pod_ip,
             const std::vector<Running>& running, bool ending);
  void forget(const std::string& pod_uid);
  ProbeView view(const std::string& pod_uid, const Json& status, const Json& container,
                 const std::string& container_id) const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace skerry::agent
