#include "ops/history/journal.h"

#include <algorithm>

#include "kube/api/table.h"
#include "lib/base/known_time.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::history {
namespace {

// A commit costs the disk about 30 kB, however little it holds.
constexpr seconds kCommitDelay{3}, kShortestCommitInterval{15}, kIdleCommitInterval{30 * 60};
constexpr size_t kLargestBatchBytes = 256 << 10;
// Shares of `max_bytes`. The rest is for the write-ahead log, which is largest while pruning.
constexpr int kPruneAbovePercent = 80, kFilePercent = 86;
constexpr int kPrunedParts = 32;
constexpr Stamp kClockTolerance = kMinute, kLongestCorrectedPeriod = 7 * kDay;
// A clock that shows an earlier time than this has not been set.
constexpr Stamp kEarliestRealTime = 1'735'689'600 * kSecond;  // 2025
constexpr char kSinceProperty[] = "since", kBootProperty[] = "boot";

// This empty file, which fits on a full disk, tells the next start why the record ends.
constexpr char kPausedSuffix[] = ".paused";

Stamp microseconds_in(std::chrono::nanoseconds duration) { return duration.count() / 1000; }

}  // namespace

Stamp stamp_of(WallTime time) { return microseconds_in(time.time_since_epoch()); }

WallTime time_of(Stamp stamp) {
  return WallTime(std::chrono::microseconds(std::clamp<Stamp>(stamp, 0, kEndOfTime / 1000)));
}

Stamp Journal::now() const {
  const Stamp wall = stamp_of(known_time::best(clock_.now()));
  const Stamp elapsed = microseconds_in(clock_.mono() - anchored_at_);
  // At half speed, the record lets a clock that was set back by up to a day catch up.
  const bool is_near = anchor_ + elapsed - wall < kDay;
  return std::max({wall, anchor_ + (is_near ? elapsed / 2 : elapsed), last_});
}

Stamp Journal::lead() const {
  const Stamp distance = now() - stamp_of(known_time::best(clock_.now()));
  return distance > kClockTolerance ? distance : 0;
}

Stamp Journal::next_stamp(MonoTime observed) {
  return last_ = std::max(last_ + 1, now() - microseconds_in(clock_.mono() - observed));
}

bool Journal::resume() {
  if (is_recording_ || clock_.mono() < retry_at_) return false;
  if (const Status started = start(); !started) {
    fail(started.error());
    return false;
  }
  if (!last_failure_.empty()) LOG_INFO("history", "the flight recorder is recording again");
  last_failure_.clear();
  (void)os::remove_file(options_.path + kPausedSuffix);
  was_damaged_ = false;
  return is_recording_ = true;
}

Status Journal::start() {
  if (!store_) {
    TRY(os::make_dirs(options_.path.substr(0, options_.path.rfind('/')), 0700));
    store_ = TRY(Store::open(options_.path, options_.max_bytes / 100 * kFilePercent));
  }
  unprunable_bytes_ = 0;
  const RecordHead last = TRY(store_->at_or_before(kEndOfTime));
  if (last.stamp > stamp_of(WallTime::max())) return Error(Reason::kInvalid, "its last record has an impossible time");
  const Stamp wall = stamp_of(known_time::best(clock_.now()));
  clock_offset_ = wall - microseconds_in(clock_.mono().time_since_epoch());
  anchor_ = last_ = last.stamp;
  anchored_at_ = clock_.mono();
  if (last.stamp == 0) {
    last_ = since_ = now();
    TRY(store_->set_property(kSinceProperty, std::to_string(since_)));
  } else {
    since_ = parse_int(TRY(store_->property(kSinceProperty))).value_or(0);
    TRY(commit());  // This makes room if the size limit was lowered.
    TRY(correct_future_records(wall, wall));
  }
  TRY(record_interruption(last));
  TRY(store_->set_property(kBootProperty, options_.boot_id));
  anchor_ = now();
  anchored_at_ = clock_.mono();
  return commit();
}

Status Journal::record_interruption(const RecordHead& last) {
  if (was_damaged_)
    return append_gap(RecordType::kGap, "RecordDamaged", true,
                      "The record was corrupt and begins again here. The old file is " + options_.path + ".damaged.");
  if (last.stamp == 0) return store_->append(next_stamp(clock_.mono()), RecordType::kStart, {}, "", Json());
  const bool has_rebooted = TRY(store_->property(kBootProperty)) != options_.boot_id;
  if (last.type == RecordType::kStop)
    return has_rebooted
               ? append_gap(RecordType::kGap, "Rebooted", false, "The machine was shut down or rebooted.")
               : append_gap(RecordType::kGap, "Stopped", false, "Skerry was stopped, or the recorder was off.");
  if (!last_failure_.empty() || os::exists(options_.path + kPausedSuffix))
    return append_gap(RecordType::kGap, "WriteFailed", true,
                      "The recorder could not write" + (last_failure_.empty() ? "" : ": " + last_failure_) + ".");
  if (has_rebooted)
    return append_gap(RecordType::kPower, "PowerLost", true,
                      "The machine lost power or was reset, within 30 minutes after this time.");
  return append_gap(RecordType::kGap, "Crashed", true,
                    "Skerry was killed or crashed, within 30 minutes after this time.");
}

// A gap lasts until the next record.
Status Journal::append_gap(RecordType type, const char* reason, bool is_warning, const std::string& message) {
  TRY(store_->append(++last_, type, {}, "gap", {{"reason", reason}, {"warning", is_warning}, {"message", message}}));
  last_gap_ = last_;
  return store_->append(next_stamp(clock_.mono()), RecordType::kStart, {}, "", Json());
}

Status Journal::follow_clock() {
  const Stamp wall = stamp_of(known_time::best(clock_.now()));
  const Stamp ahead = wall - (anchor_ + microseconds_in(clock_.mono() - anchored_at_));
  const Stamp offset = wall - microseconds_in(clock_.mono().time_since_epoch());
  const bool was_set_back = std::exchange(clock_offset_, offset) - offset > kClockTolerance;
  if (ahead > kClockTolerance) {
    TRY(append_gap(RecordType::kGap, "ClockJumped", true,
                   "The clock jumped forward by " + api::human_duration(std::chrono::microseconds(ahead)) + "."));
  } else if (ahead < -kClockTolerance) {
    TRY(correct_future_records(wall, wall));
    // Unlike a clock that is behind at boot, one that is set back has usually been corrected, and was ahead since the
    // last boot or jump.
    const bool is_gap_kept = last_gap_ == 0 || last_gap_ >= since_;
    if (was_set_back && is_gap_kept && last_ - std::max(last_gap_, since_) < kLongestCorrectedPeriod)
      TRY(correct_future_records(wall, last_gap_));
  }
  anchor_ = now();
  anchored_at_ = clock_.mono();
  return {};
}

// Moves the records after `from` back to the clock's time, if the record skips a long enough period there. The clock
// was then wrong when they were written. Otherwise it is taken to be wrong now.
Status Journal::correct_future_records(Stamp wall, Stamp from) {
  const Stamp distance = std::max(last_, anchor_ + microseconds_in(clock_.mono() - anchored_at_)) - wall;
  if (distance <= kClockTolerance || last_ <= wall || wall < kEarliestRealTime) return {};
  const RecordHead before = TRY(store_->at_or_before(from)), first = TRY(store_->after(from));
  const bool fits =
      before.stamp == 0 ? from == 0 || distance > 5 * 365 * kDay : first.stamp - distance > before.stamp - kSecond;
  if (!fits) return {};
  const Stamp moved = std::min(distance, first.stamp - before.stamp - 1);
  TRY(store_->move_back(from, moved));
  if (last_gap_ > from) last_gap_ -= moved;
  if (committed_until_ > from) committed_until_ -= moved;
  if (since_ > from) TRY(store_->set_property(kSinceProperty, std::to_string(since_ -= moved)));
  anchor_ = last_ -= moved;
  anchored_at_ = clock_.mono();
  return {};
}

void Journal::record_overload() {
  write([this](Store&) {
    return append_gap(RecordType::kGap, "Overloaded", true, "Objects changed faster than they could be recorded.");
  });
}

void Journal::stop() {
  write([this](Store& store) -> Status {
    TRY(store.append(next_stamp(clock_.mono()), RecordType::kStop, {}, "", Json()));
    return store.commit();
  });
  is_recording_ = false;
  retry_at_ = MonoTime::max();
  store_.reset();
}

void Journal::write(const std::function<Status(Store&)>& body) {
  if (!is_recording_) return;
  Status done = follow_clock();
  if (done) done = body(*store_);
  if (done && store_->uncommitted_bytes() > std::min<uint64_t>(kLargestBatchBytes, options_.max_bytes / 64))
    done = commit();
  if (!done) fail(done.error());
}

Status Journal::read(const std::function<Status(Store&)>& body) {
  if (!store_)
    return Error(Reason::kServiceUnavailable,
                 "the flight recorder's file is not open" + (last_failure_.empty() ? "" : ": " + last_failure_));
  Status done = body(*store_);
  if (!done && (done.error().is(Reason::kInternalError) || done.error().is(Reason::kServiceUnavailable)))
    fail(done.error());
  return done;
}

void Journal::commit_soon() {
  commit_at_ =
      std::min(commit_at_, std::max<MonoTime>(clock_.mono() + kCommitDelay, committed_at_ + kShortestCommitInterval));
}

MonoTime Journal::maintain() {
  if (store_) store_->forget_bases();
  if (clock_.mono() >= commit_at_)
    write([this](Store&) -> Status {
      TRY(commit());
      retry_delay_.reset();
      return {};
    });
  return is_recording_ ? commit_at_ : retry_at_;
}

Status Journal::commit() {
  TRY(store_->commit());
  committed_until_ = last_;
  committed_at_ = clock_.mono();
  commit_at_ = committed_at_ + kIdleCommitInterval;
  // Only time in which samples were taken counts, so a clock that jumps forward erases nothing.
  if (const Stamp by_age = last_ - options_.retention; by_age - since_ > kDay) {
    const Stamp cutoff = std::min(by_age, TRY(store_->sample_from_end(options_.retention / kSamplePeriod)));
    if (cutoff - since_ > kDay) TRY(prune(cutoff));
  }
  return make_room();
}

// The write-ahead log has room for pruning a small part only, but each pruning reads the whole file. So no part is
// tiny, and if the current versions alone are too large, the file has to grow before the next try.
Status Journal::make_room() {
  const int64_t percent = options_.max_bytes / 100, most = kPruneAbovePercent * percent;
  int64_t used = TRY(store_->bytes_used());
  if (used <= most) unprunable_bytes_ = 0;
  if (used <= std::max(most, unprunable_bytes_ + percent)) return {};
  const int64_t percents = TRY(store_->bytes_since(since_)) / std::max<int64_t>(percent, 1);
  for (int parts = static_cast<int>(std::clamp<int64_t>(percents, 1, kPrunedParts)); parts > 0 && used > most;
       --parts) {
    const Stamp cutoff = parts == 1 ? last_ : TRY(store_->oldest_part(since_, parts));
    if (cutoff > since_) TRY(prune(cutoff));
    used = TRY(store_->bytes_used());
  }
  unprunable_bytes_ = used > most ? used : 0;
  return {};
}

Status Journal::prune(Stamp cutoff) {
  TRY(store_->prune(cutoff));
  TRY(store_->set_property(kSinceProperty, std::to_string(cutoff)));
  TRY(store_->commit());
  since_ = cutoff;
  return {};
}

void Journal::fail(const Error& error) {
  if (last_failure_ != error.message) LOG_WARN("history", "the flight recorder pauses: " << error.message);
  last_failure_ = error.message;
  const bool was_recording = std::exchange(is_recording_, false);
  retry_at_ = clock_.mono() + retry_delay_.next();
  if (!error.is(Reason::kInvalid) && !(store_ && store_->is_corrupt())) {
    if (store_) store_->roll_back();
    if (was_recording) (void)os::write_file_atomic(options_.path + kPausedSuffix, "", 0600);
    return;
  }
  store_.reset();
  (void)os::remove_file(options_.path + "-wal");
  if (!os::rename_file(options_.path, options_.path + ".damaged")) (void)os::remove_file(options_.path);
  if (!std::exchange(was_damaged_, true)) retry_at_ = clock_.mono();
}

}  // namespace skerry::history
