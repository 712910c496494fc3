// DrivenVolumes: has drivers (driver.h) set up, expand and tear down what pods ask for, beside the pods' passes.
//
// A pass says what it wants and gets what there is; the pod is woken when that changes. Each kind has a queue of its
// own, keyed by volume: a file server that does not answer holds up no local disk. Uses are notes of the mirror, so
// what an earlier life of the agent has set up is torn down, even if its pod and claim are long gone.
//
// Threads: any. Drivers are called on the executor given, with no lock held.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "lib/base/backoff.h"
#include "node/sync/node_state.h"
#include "node/volumes/driver.h"
#include "node/volumes/kubelet_paths.h"

namespace skerry::agent {

class NodeMetrics;

class DrivenVolumes final : private client::Reconciler {
 public:
  struct Parts {
    std::string directory;  // of the volumes' directories
    NodeState& state;
    client::EventRecorder& events;
    Executor& work;
    std::function<void(const std::string& pod_uid)> wake;
    std::function<void(const VolumeUse&)> grown;
    NodeMetrics* metrics = nullptr;
    KubeletPaths kubelet_paths{};
  };
  explicit DrivenVolumes(Parts parts);

  // Before anything else is called. The driver lives until stop(); it works on `at_once` volumes at most.
  void add_driver(const std::string& kind, VolumeDriver& driver, size_t at_once = 4);
  void stop();

  // The volume's path; or why its last set-up failed; or ServiceUnavailable while the first one runs.
  Result<std::string> want(VolumeUse use);
  // What want() would answer.
  Result<std::string> path_of(const std::string& pod_uid, const std::string& name) const;
  // The pod needs its volumes no more. True once they are all torn down, even if one is not unstaged yet.
  bool release(const std::string& pod_uid);
  // Releases what an earlier life has set up for other pods than these.
  void retain(const std::vector<std::string>& pod_uids);
  // What is not done does not wait for its back-off: of one pod, or of all.
  void try_again(const std::string& pod_uid = "");
  // A driver calls it from set_up() when it kills the volume's pods. They start no container until it is set up again.
  void fence(const VolumeUse& use);
  // Whether fence() has affected the pod since the last call.
  bool take_fenced(const std::string& pod_uid);
  // All of that kind that are not torn down.
  std::vector<VolumeUse> uses(const std::string& kind) const;

 private:
  using Id = std::pair<std::string, std::string>;  // pod uid, name in the pod
  enum class Aim { kUnknown, kSetUp, kTearDown };  // kUnknown: found in the notes
  struct Entry {
    std::shared_ptr<const VolumeUse> use;
    std::string volume;  // volume_id()
    Aim aim = Aim::kUnknown;
    bool noted = false;
    bool fenced = false;
    bool given = false;      // to the pod, in this life or an earlier one
    bool unstaging = false;  // all that is left to do, and the pod does not wait for it
    Result<std::string> path = Error(Reason::kServiceUnavailable, "it is still being set up");
    std::optional<MonoTime> again_at;
    int64_t grown_to = 0;
    Backoff retry{milliseconds(500), seconds(120)};
  };
  struct Kind {
    VolumeDriver* driver = nullptr;
    std::unique_ptr<client::Controller> queue;
  };

  Result<client::Outcome> reconcile(const client::Key& volume) override;
  Status advance(const Id& id);
  Result<std::string> set_up(const Id& id, const Entry& entry);
  Status set_up_again(const Id& id, const Entry& entry);
  Status expand(const Id& id, const VolumeUse& use);
  Status tear_down(const Id& id, const Entry& entry);
  Status unstage(const Id& id, const Entry& entry);
  void note(const Id& id, bool given);
  bool any_other(const Id& id, const std::function<bool(const Entry&)>& holds) const;
  void put(Entry& entry, VolumeUse use) const;
  void enqueue(const Entry& entry);

  const Parts parts_;
  mutable Mutex mutex_;          // guards entries_
  std::map<Id, Entry> entries_;  // each is erased only by the reconcile of its volume
  std::map<std::string, Kind> kinds_;
};

}  // namespace skerry::agent
