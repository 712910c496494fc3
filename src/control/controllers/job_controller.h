// JobController: runs the pods of Jobs to their end, and removes finished Jobs when their time is over.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "control/controllers/ages.h"
#include "control/controllers/job_plan.h"
#include "control/controllers/owned_pods.h"
#include "control/controllers/part.h"
#include "lib/base/thread.h"

namespace skerry::controllers {

class JobController final : public Part {
 public:
  explicit JobController(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  // Of one Job; used by one reconcile at a time.
  struct Memory {
    JobFailures failures{};
    int64_t written = 0;  // the revision of its last status: older ones say less than is known
    Ages ages{};          // since when it runs, or has finished, and since when its pods have ended
    // Pods that have lost their finalizer, and with which revision: the cache may be behind.
    std::map<std::string, int64_t> released{};
  };
  void on_job(const api::ObjectPtr& before, const api::ObjectPtr& after);
  void on_pod(const api::ObjectPtr& before, const api::ObjectPtr& after);
  Memory& memory_of(const Key& job);
  MonoTime time_of(Memory& memory, const std::string& what, const std::string& stamp);

  std::vector<JobPod> pods_of(const Json& job, const OwnedPods::Found& found, Memory& memory);
  Result<Outcome> sync(const api::Object& object, const Json& job, Memory& memory);
  Status write(Json& job, Json status, Memory& memory);
  // Takes their finalizers off. `released` gets the uids of those that have none any more.
  Status release(const std::string& ns, const std::vector<OwnedPods::Name>& pods, Memory& memory,
                 std::set<std::string>& released);
  Result<Outcome> look_after_finished(const api::Object& object, const Json& job, const Json& finished, Memory& memory);
  Status release_stray(const Key& pod);

  client::EventRecorder events_;
  OwnedPods pods_;
  Mutex mutex_;  // guards the map
  std::map<Key, Memory> memory_;
};

}  // namespace skerry::controllers
