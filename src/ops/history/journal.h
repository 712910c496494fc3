// Journal: keeps the Store within its limits, gives records their times, decides when to write to the disk, and
// records why there are gaps. Not thread-safe.
//
// Times only increase. While the machine's clock is behind the record, they advance with the monotonic clock.
#pragma once

#include <memory>
#include <string>

#include "lib/base/backoff.h"
#include "lib/base/clock.h"
#include "ops/history/store.h"

namespace skerry::history {

inline constexpr Stamp kSamplePeriod = 5 * kMinute;

Stamp stamp_of(WallTime time);
WallTime time_of(Stamp stamp);

struct JournalOptions {
  std::string path;
  std::string boot_id;
  // For the file and its write-ahead log together.
  int64_t max_bytes = 50'000'000;
  Stamp retention = 30 * kDay;
};

class Journal {
 public:
  Journal(JournalOptions options, const Clock& clock) : options_(std::move(options)), clock_(clock) {}

  // Starts recording unless it is recording, or waits after a failure. Returns true if it has started: changes may
  // then have been missed, and the caller must compare all objects with the record.
  bool resume();
  // Marks a clean stop, and closes the file.
  void stop();

  // Runs `body` if the journal is recording. If that fails, what is not committed is lost and recording pauses.
  void write(const std::function<Status(Store&)>& body);
  // Works while recording pauses too, provided that the file is open.
  Status read(const std::function<Status(Store&)>& body);
  // The time for a new record about what was observed at `observed`. Only within write().
  Stamp next_stamp(MonoTime observed);
  // Records a gap for changes that the caller had to drop.
  void record_overload();
  // Asks for a commit within seconds. Other records wait for up to half an hour.
  void commit_soon();
  // Commits and prunes if that is due. Returns when to call this and resume() again.
  MonoTime maintain();

  bool is_recording() const { return is_recording_; }
  const std::string& last_failure() const { return last_failure_; }
  Stamp now() const;
  // How far now() is ahead of the machine's clock, or 0 if that is less than a minute.
  Stamp lead() const;
  Stamp recorded_since() const { return since_; }
  Stamp last_stamp() const { return last_; }
  // The records up to this time are on the disk.
  Stamp committed_until() const { return committed_until_; }

 private:
  Status start();
  Status record_interruption(const RecordHead& last);
  Status append_gap(RecordType type, const char* reason, bool is_warning, const std::string& message);
  Status follow_clock();
  Status correct_future_records(Stamp wall, Stamp from);
  Status commit();
  Status make_room();
  Status prune(Stamp cutoff);
  void fail(const Error& error);

  const JournalOptions options_;
  const Clock& clock_;
  std::unique_ptr<Store> store_;
  bool is_recording_ = false;
  bool was_damaged_ = false;
  std::string last_failure_;  // empty while recording
  Backoff retry_delay_{seconds(5), std::chrono::minutes(30)};
  MonoTime retry_at_{}, committed_at_{}, commit_at_{};
  Stamp since_ = 0, last_ = 0, committed_until_ = 0;
  int64_t unprunable_bytes_ = 0;  // what the last pruning has left, if that was too much
  Stamp anchor_ = 0;              // the record's time at `anchored_at_`
  MonoTime anchored_at_{};
  Stamp clock_offset_ = 0;  // the machine's clock minus the monotonic one, at the last write
  Stamp last_gap_ = 0;      // the latest gap's record; 0 if the whole record is from this run
};

}  // namespace skerry::history
