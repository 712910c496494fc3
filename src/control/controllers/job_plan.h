// What a Job decides: which pods are made and which go, when it has succeeded or failed, and its status. Pure.
//
// A pod that has ended must be counted once, however often this is looked at and whoever is killed meanwhile. So each
// has a finalizer, and is counted in three writes: the status says that it is to be counted (status_before_release),
// its finalizer goes, the status says that it has been (status_after_release).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "control/controllers/job_policy.h"
#include "control/controllers/pod_control.h"
#include "control/controllers/replica_plan.h"
#include "kube/api/corev1.h"
#include "kube/api/index_set.h"
#include "lib/base/clock.h"

namespace skerry::controllers {

inline constexpr std::string_view kJobFinalizer = "batch.kubernetes.io/job-tracking";

struct JobPod {
  PodFacts facts;  // for the choice of who goes
  bool succeeded = false, failed = false;
  bool deleting = false;
  bool tracked = false;  // has its finalizer
  int64_t index = -1;    // of an indexed Job; -1: none
  int64_t failures = 0;  // of the earlier pods of its index: those that count,
  int64_t ignored = 0;   // ... and those that do not
  int64_t restarts = 0;  // of its containers, while it runs
  FailureVerdict verdict{};
  std::string ended{};  // a time stamp, or empty
  // From the caller:
  MonoTime ended_at{};   // that, on the steady clock
  bool removed = false;  // by this Job, though the cache may show it alive

  bool alive() const { return !succeeded && !failed && !deleting && !removed; }
  bool terminating() const { return !succeeded && !failed && (deleting || removed); }
};
JobPod job_pod(const Json& job, const api::corev1::Pod& pod);

// The condition Complete or Failed, or null where the Job goes on.
const Json* finished_condition(const Json& job);

struct JobFailures {
  int64_t count = 0;  // of pods, since the last one that succeeded
  MonoTime last{};
};

struct JobView {
  const Json& job;
  std::vector<JobPod> pods;
  bool current = true;                // these are all there are
  JobFailures failures{};             // as remembered: without the pods that are still to be counted
  std::optional<MonoTime> started{};  // status.startTime on the steady clock
  MonoTime now{};
  std::string now_text{};
};

struct JobOutcome {
  bool success = false;
  std::string reason, message;
};

// Used once, in this order.
class JobPlan {
 public:
  explicit JobPlan(JobView view);
  JobPlan(const JobPlan&) = delete;
  JobPlan& operator=(const JobPlan&) = delete;
  const std::vector<JobPod>& pods() const { return view_.pods; }

  // To be done first. What is removed because the Job has ended is counted before its finalizer goes; anything else
  // loses it before it is removed, and is not counted.
  const std::vector<NewPod>& create() const { return create_; }
  const std::vector<size_t>& remove() const { return remove_; }  // places in pods()
  bool counts_removed() const { return outcome_.has_value(); }

  // To be written next, and then release() to lose their finalizers.
  Json status_before_release(size_t created);
  const std::vector<size_t>& release() const { return release_; }  // places in pods()
  // To be remembered when that has been written.
  const JobFailures& failures() const { return failures_; }
  // "Suspended" or "Resumed", where that status says it first.
  const std::string& turn() const { return turn_; }

  // `status` as it was written, `released` the uids of those who have lost their finalizers.
  Json status_after_release(Json status, const std::set<std::string>& released);
  // With what that status ends.
  const std::optional<JobOutcome>& end() const { return end_; }

  milliseconds look_again() const { return look_again_; }

 private:
  bool has_valid_index(const JobPod& pod) const;
  bool has_failed(const JobPod& pod) const;
  void count_pods();
  void note_failures(const std::vector<const JobPod*>& succeeded, const std::vector<const JobPod*>& failed);
  void count_indexes();
  void judge();
  void judge_indexes();
  void manage_pods();
  std::vector<size_t> choose(const std::vector<size_t>& from, size_t count) const;
  std::vector<size_t> surplus(size_t at_least) const;
  void plan_new_pods(int64_t count);
  NewPod new_pod(Json pod_template, int64_t index) const;
  void say_whether_suspended(Json& status);
  void count_ended(Json& status);
  milliseconds time_to_wait(int64_t failures, MonoTime last) const;
  void look_again_after(milliseconds time);

  JobView view_;
  const Json& spec_;
  const std::optional<int64_t> completions_, backoff_limit_per_index_;
  const bool indexed_, suspended_, deleting_;
  const bool replaces_ended_only_;  // a pod that is just ending is not replaced yet, and has not failed yet

  std::set<std::string> uncounted_;  // uids that the status names already
  int64_t succeeded_ = 0, failed_ = 0;
  api::IndexSet succeeded_indexes_, failed_indexes_;
  // By index, the last failed pod where the next one has not been made yet: it is kept, as it knows how many failed.
  std::map<int64_t, const JobPod*> last_failed_;

  std::optional<JobOutcome> outcome_, end_;
  bool managed_ = false;
  std::vector<NewPod> create_;
  std::vector<size_t> remove_, release_;
  bool released_all_ = true;
  JobFailures failures_;
  std::string turn_;
  milliseconds look_again_{0};
};

}  // namespace skerry::controllers
