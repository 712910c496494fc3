// SnapshotKeeper: what a running server does about snapshots by itself. The one that leads takes them when they are
// due; each sends what its folder has and the bucket lacks. So a bucket that was away is caught up with, also after a
// restart.
//
// Threads: takes on the executor given; sends on one of its own, which has no thread without a bucket.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>

#include "kube/api/cron_schedule.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "store/snapshots/shelves.h"
#include "store/store/store.h"

namespace skerry::backup {

struct SnapshotSettings {
  std::optional<api::CronSchedule> schedule{};  // none: a day after the last one
  TimeZone zone{};
  Retention here{}, in_bucket{};  // here.count 0: none are taken
};

class SnapshotKeeper {
 public:
  struct Parts {
    SnapshotSettings settings;
    const SnapshotFolder& folder;
    std::unique_ptr<Bucket> bucket;        // may be null
    std::function<std::string()> cluster;  // a server that joins others does not know it at first
    const store::Store& store;
    Executor& executor;  // is stopped before this ends
    std::function<Result<SnapshotFile>(const std::string& kind)> take;
    std::function<void(const char* reason, const std::string& message)> warn;
    std::string notes_directory;  // It has an empty file for each fault, so that a restart does not hide it.
  };
  explicit SnapshotKeeper(Parts parts);
  ~SnapshotKeeper();

  std::string metrics() const;
  // By the reason of its event, each failure that has not ended. An upload counts once it has failed for an hour, or
  // while another snapshot was taken, because a short outage of the uplink is normal.
  std::map<std::string, std::string> faults() const { return *faults_.lock(); }

 private:
  struct Outcomes {
    std::atomic<int64_t> newest_s{0}, failures{0};
  };
  void look_later(std::chrono::nanoseconds at_most);
  void look();
  Status take_and_prune();
  void send();
  Status catch_up();
  void set_fault(const char* reason, const std::string& message);  // An empty message ends it.
  std::string note_of(const char* reason) const { return parts_.notes_directory + "/fault-" + reason; }
  void failed(Outcomes& where, const char* reason, const std::string& message);

  const Parts parts_;
  const Clock& clock_;
  Outcomes here_, in_bucket_;
  Guarded<std::map<std::string, std::string>> faults_;
  WallTime served_;  // the schedule, up to then; of parts_.executor

  // Of sender_.
  Executor::TimerId retry_ = 0;
  seconds pause_{0};
  MonoTime failing_since_{};
  int64_t newest_at_first_failure_s_ = 0;
  std::string doubtful_;  // may be in the bucket, but has not come back from there
  Executor sender_;
};

}  // namespace skerry::backup
