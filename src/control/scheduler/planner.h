// Planner: all that the scheduler knows and decides, without locks, threads or a server.
//
// It is told what changes, decides about one pod (or gang) after the other, the most important first, and hands out
// what is to be written as tasks, by the key of the pod that is written.
//
//     queued --> placed --> seen bound, and forgotten
//       ^  \        \-----> resting, after an error --> queued
//       |   v
//       parked: fits nowhere, until something changes that could help
#pragma once

#include <utility>

#include "control/scheduler/gangs.h"
#include "control/scheduler/preemption.h"
#include "lib/base/backoff.h"

namespace skerry::scheduler {

// What an attempt has come to.
struct Verdict {
  std::string node{};               // where the pod goes, or
  std::string reason{}, message{};  // why it does not; without a reason that is not worth telling
  AllNeeds needs{};                 // with a node: reserved there. Without: those that are to give way

  bool carried_out = false;  // bound, or told; belongs to whoever has the task
  // The planner's own.
  bool in_work = false, withdrawn = false, ready = false;
};

struct Task {
  api::ObjectPtr pod;
  const Profile* profile;
  std::string nominated;
  std::shared_ptr<Verdict> verdict;
};

struct Eviction {
  PodPtr victim, preemptor;
  std::string node;
  bool done = false;
};

class Planner {
 public:
  static constexpr std::chrono::minutes kLongestParked{5}, kLongestBeforeBinding{10};

  Planner(std::vector<Profile> profiles, std::vector<std::unique_ptr<Extension>> extensions, const Clock& clock,
          Random& random);

  // Null: it is gone.
  void set_pod(const std::string& key, const api::ObjectPtr& object, const PodPtr& pod);
  void set_node(const std::string& name, std::shared_ptr<const NodeView> node);
  void set_namespace(const std::string& name, const api::Labels* labels);
  void set_budget(const std::string& key, const api::ObjectPtr& budget);
  void wake(const Extension& extension);
  // What set_pod() was given last, if the pod waits for this scheduler or occupies a node; otherwise null.
  PodPtr find_pod(const std::string& key) const;

  bool has_queued() const { return !queue_.empty(); }
  void decide_next();
  // The keys for which there may be a task or an eviction since the last call.
  std::vector<std::string> take_due() { return std::exchange(due_, {}); }

  // One task of a key at a time.
  std::optional<Task> begin_task(const std::string& key);
  // Its needs are met. False: it waits for its gang, or is not to be bound any more.
  bool may_bind(const Task& task);
  // Tells when to ask for the next one, unless the key is due before; zero: never.
  milliseconds end_task(Task task, const Status& result);

  std::optional<Eviction> eviction_of(const std::string& key);
  void evicted(const PodView& victim);

 private:
  enum class Stage { kQueued, kParked, kPlaced, kResting };
  using Turn = std::pair<int64_t, uint64_t>;  // the priority negated; order of arrival
  struct Pending {
    api::ObjectPtr object;
    PodPtr pod;
    const Profile* profile = nullptr;
    Stage stage = Stage::kResting;
    Turn turn;
    MonoTime until;  // when its stage ends in any case
    std::string nominated;
    std::shared_ptr<Verdict> verdict;
    std::set<const Extension*> depends_on;
    Backoff rests{milliseconds(50), seconds(10)};
  };

  // planner.cc
  Pending* find(const std::string& key);
  const Profile* profile_for(const PodView& pod) const;
  void set_pending(const api::ObjectPtr& object, const PodPtr& pod, const Profile& profile);
  void set_bound(const PodPtr& pod);
  void forget(Pending& pending, const std::string& bound_to);
  void move(Pending& pending, Stage stage);
  void conclude(Pending& pending, Stage stage, Verdict verdict);
  void withdraw(Pending& pending);
  void rest(Pending& pending, const Error& error);
  void nominate(Pending& pending, const std::string& node);
  void wake_all();
  void wake_for_company(const PodView& newcomer);
  // planner_decisions.cc
  Result<AllNeeds> prepare_needs(Pending& pending);
  void attempt(Pending& pending, bool may_preempt);
  void place(Pending& pending, const std::string& node, AllNeeds needs);
  void park(Pending& pending, std::string message, AllNeeds needs = {});
  std::string preempt(Pending& pending, Sieve& sieve, const Nodes& crowded);
  bool waits_for_victims(const Pending& pending, const Nodes& crowded) const;
  std::vector<Pending*> pending_fellows(const PodView& pod);
  void attempt_gang(Pending& first);

  const std::vector<Profile> profiles_;
  const std::vector<std::unique_ptr<Extension>> extensions_;
  const Clock& clock_;
  Algorithm algorithm_;
  Books books_;  // with the pods that are placed, but not yet seen bound
  Budgets budgets_;
  Gangs gangs_;
  std::map<std::string, Pending> pending_;
  std::map<Turn, Pending*> queue_, parked_;
  uint64_t arrivals_ = 0;
  std::map<std::string, Eviction> evictions_;  // by the victim's key, until it has left
  std::vector<std::string> due_;
};

}  // namespace skerry::scheduler
