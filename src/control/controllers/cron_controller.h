// CronController: makes the Jobs of CronJobs when their time has come.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "control/controllers/part.h"
#include "lib/base/thread.h"

namespace skerry::controllers {

class CronController final : public Part {
 public:
  // See ManagerOptions.
  CronController(Context& context, std::string zone_setting, std::function<std::string()> server_zone);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  // A CronJob, what it has made, and its status as it is to become.
  struct Run;
  struct Success {
    std::string cron_job_uid, time;
  };
  void note_success(const api::Object& job);
  void take_noted_success(Run& run);
  // The calendar is what counts here, and it may be set: then the times of all are other ones.
  void watch_calendar();
  std::string default_zone() const;
  Status publish_zone();
  Status follow_jobs(Run& run);
  Status forget_missing(Run& run);
  Status find_standby(Run& run);
  Status retire_standby(Run& run);
  Result<Outcome> start_job(Run& run);
  Status remove_job(Run& run, const Json& job);
  Status write(Run& run);
  Status note_rejected_run(const Run& run);

  client::EventRecorder events_;
  const std::string zone_setting_;
  const std::function<std::string()> server_zone_;
  client::Cache& namespaces_;
  std::string watched_zone_;
  std::chrono::nanoseconds calendar_{};  // the calendar less the steady clock, when it was looked at last
  Mutex mutex_;                          // guards the rest
  std::map<Key, int64_t> written_;       // the revision of the last status: older ones say less than is known
  std::map<Key, Success> successes_;
};

}  // namespace skerry::controllers
