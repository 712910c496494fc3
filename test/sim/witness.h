// Witness: sees each change as the server commits it, and fails the seed where something does not hold at that moment.
//
// What users were told is judged in checks.h, what must be true in the end in settled.cc.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "checks.h"
#include "control/registry/registry.h"
#include "kernel.h"
#include "kube/api/object.h"

namespace skerry::sim {

// What hinders somebody: as long as it lasts, and for a while after it, less is asked of him.
class Hindrance {
 public:
  void begin() { ++lasting_; }
  void end() {
    --lasting_;
    over_since_ = now();
  }
  void happened() { over_since_ = now(); }
  bool is_over_for(Time time) const { return lasting_ == 0 && now() - over_since_ > time; }

 private:
  int lasting_ = 0;
  Time over_since_ = 0;
};

class Witness {
 public:
  // `server`: while controllers do not work, or slowly.
  explicit Witness(const Hindrance& server) : server_(server) {}

  // Of a server that has just opened its store, before anybody reads or writes.
  void follow(registry::Registry& registry);
  // Was the pod bound to that node? Nobody takes that back, also if the pod has gone.
  bool is_bound(const std::string& pod_uid, const std::string& node) const;
  // What controllers say of a node that does not tell anything any more.
  std::function<void(const std::string& node)> on_given_up;

 private:
  struct Work {  // of a Job: uids of its pods
    int64_t parallelism = 0;
    std::set<std::string> running;           // made, and neither ended nor about to
    std::set<std::string> succeeded, ended;  // ever
  };

  void see_pod(const api::Object& pod, bool is_there);
  void see_worker(const api::Object& pod, bool is_there);
  void see_guarded(const api::Object& pod, bool is_there);
  void see_job(const api::Object& job);
  void see_node(const api::ObjectPtr& before, const api::ObjectPtr& after);
  void see_limited(const api::Object& object, bool is_there);
  void see_owner(const api::Object& object, bool is_there);

  const Hindrance& server_;
  std::map<std::string, std::string> nodes_;  // of pods, by uid, all there ever were
  std::map<std::string, Work> jobs_;          // by uid, all there ever were
  std::map<std::string, std::string> runs_;   // CronJob's uid and Job's name -> the Job's uid
  std::set<std::string> limited_;             // names in kLimitedNamespace
  std::set<std::string> guarded_;             // uids of the pods of kGuarded that serve
  Hindrance guarded_hindrance_;               // other reasons than evictions for having less of them
  Claims claims_;
};

}  // namespace skerry::sim
