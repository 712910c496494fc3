// OfflineRuns: runs copies of standby pods (kube/api/standby.h) at their times while the server does not answer.
//
// Each time once. A run is on the disk before it starts; a time for which the server has sent a pod is not run here;
// and the first pod that the server sends for a time that was run here is not started, but given that run's status.
// Unless the policy is Allow, the server's pod for a later time waits until the run has ended.
// Events of the CronJob tell of all runs. Thread-safe; only reconcile() speaks to the server.
#pragma once

#include <map>
#include <set>
#include <string>

#include "node/pods/own/parts.h"

namespace skerry::agent {

class OfflineRuns final : public client::Reconciler {
 public:
  explicit OfflineRuns(OwnParts parts) : parts_(parts), controller_("offline-runs", *this, parts.uplink_work) {}

  // Before the mirror's start, and after it.
  void load();
  void start() { controller_.start(); }
  void stop() { controller_.stop(); }

  // A change of the API's pods. True if `after` is not to be started, because it stands or waits for a run.
  bool takes(const api::ObjectPtr& before, const api::ObjectPtr& after);
  // The name of the run that this pod of the API stands for; else its own.
  std::string name_here(const std::string& ns, const std::string& name) const;

  // `key`: "<namespace>/<uid of the CronJob>".
  Result<client::Outcome> reconcile(const client::Key& key) override;

 private:
  struct Run {
    api::ObjectPtr pod;  // null: cleared away, only its phase is known
    Json status = Json::object();
    std::string told_as;  // uid of the API's pod
    bool ending = false;
  };
  struct Cron {
    api::ObjectPtr standby;
    std::map<std::string, api::ObjectPtr> sent;  // the pods of its Jobs, by uid
    std::set<std::string> waiting;               // those that wait for a run
    std::string last_sent;                       // the latest time of any; times are in RFC 3339
    std::map<std::string, Run> runs;             // by time
    std::optional<MonoTime> left;                // since when none of its pods is on this node
  };
  void heard(const client::Key& key, const std::string& time, const Bytes& status);
  Status begin(const client::Key& key, WallTime due);
  void fetch_tokens(const api::Object& standby);
  void tell(const api::Object& pod, const char* type, const char* reason, const std::string& message);
  void release_waiting(const client::Key& key);
  // With mutex_ held.
  static WallTime last_time(const Cron& cron);
  static std::string policy_of(const Cron& cron);
  bool replace_or_await_runs(Cron& cron, const std::string& next);
  void end_runs_without_job(Cron& cron, bool only_failing);
  bool make_way(Cron& cron, const std::string& next);
  void hand_over(const client::Key& key, const std::string& time, const api::ObjectPtr& pod);
  void end(Run& run);
  void save(const client::Key& key, const std::string& time, const Run& run);
  void report(Cron& cron);
  void clear_away(const client::Key& key, Cron& cron);

  const OwnParts parts_;
  mutable Mutex mutex_;  // guards crons_
  std::map<client::Key, Cron> crons_;
  client::Controller controller_;
};

}  // namespace skerry::agent
