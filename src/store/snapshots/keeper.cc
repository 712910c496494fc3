#include "store/snapshots/keeper.h"

#include <algorithm>

#include "kube/health/reasons.h"
#include "lib/base/log.h"
#include "lib/os/files.h"

namespace skerry::backup {
namespace {

// Not at once: a machine that starts again and again must not write one each time, and its clock may still be wrong.
constexpr std::chrono::minutes kFirstSnapshotLook{10}, kSnapshotLook{60};
// A follower learns within this time that its leader is gone.
constexpr std::chrono::minutes kLeaderLook{1};
constexpr seconds kLongestSendPause{900}, kLongestUploadOutage{3600};
using health::reason::kSnapshotFailed, health::reason::kSnapshotUploadFailed;

int64_t unix_seconds(const SnapshotFile* file) {
  return file ? std::chrono::duration_cast<seconds>(file->taken.time_since_epoch()).count() : 0;
}

WallTime next_due(const SnapshotSettings& settings, WallTime served) {
  return settings.schedule ? settings.schedule->next(served, settings.zone).value_or(WallTime::max()) : WallTime::max();
}

}  // namespace

SnapshotKeeper::SnapshotKeeper(Parts parts)
    : parts_(std::move(parts)), clock_(parts_.executor.clock()), served_(clock_.now()), sender_(1, clock_, "bucket") {
  if (parts_.settings.here.count == 0) return;
  constexpr const char* kBeforeRestart = "the last attempt before the server's restart has failed";
  const bool has_failed = os::exists(note_of(kSnapshotFailed));
  if (has_failed) set_fault(kSnapshotFailed, kBeforeRestart);
  if (parts_.bucket && os::exists(note_of(kSnapshotUploadFailed))) set_fault(kSnapshotUploadFailed, kBeforeRestart);
  if (has_failed) served_ = WallTime();
  look_later(has_failed ? std::chrono::minutes(1) : kFirstSnapshotLook);
  if (parts_.bucket) sender_.post([this] { send(); });
}

SnapshotKeeper::~SnapshotKeeper() {
  if (parts_.bucket) parts_.bucket->stop();
  sender_.stop();
}

void SnapshotKeeper::look_later(std::chrono::nanoseconds at_most) {
  const WallTime now = clock_.now();
  if (const auto& schedule = parts_.settings.schedule)
    for (const WallTime after : {served_, now})
      if (const auto next = schedule->next(after, parts_.settings.zone); next && *next > now)
        at_most = std::min(at_most, *next - now);
  parts_.executor.post_after(at_most, [this] {
    look();
    const bool awaits_leader =
        next_due(parts_.settings, served_) <= clock_.now() && !faults_.lock()->contains(kSnapshotFailed);
    look_later(awaits_leader ? kLeaderLook : kSnapshotLook);
  });
}

void SnapshotKeeper::look() {
  if (const Status done = take_and_prune(); done) {
    set_fault(kSnapshotFailed, "");
  } else {
    failed(here_, kSnapshotFailed, done.error().message);
    set_fault(kSnapshotFailed, done.error().message);
  }
}

Status SnapshotKeeper::take_and_prune() {
  const SnapshotSettings& settings = parts_.settings;
  const WallTime now = clock_.now();
  const std::string cluster = parts_.cluster();
  const SnapshotFiles listed = parts_.folder.list();
  const int64_t revision = parts_.store.revision();
  const SnapshotFiles files = up_to_revision(listed, revision);
  const SnapshotFile* newest = newest_of(files, cluster);
  // What was due while the server was off is made up for.
  if (here_.newest_s == 0 && newest) served_ = std::min(served_, newest->taken);
  here_.newest_s = unix_seconds(newest);
  served_ = std::min(served_, now);
  const WallTime due_at = next_due(settings, served_);
  const bool due = settings.schedule ? due_at <= now : is_due(files, cluster, revision, now);
  const bool leads = parts_.store.role() == store::Role::kLeads;
  if (due && leads && (!newest || newest->revision < revision)) {
    const auto taken = parts_.take(settings.schedule ? "scheduled" : "daily");
    if (!taken) return Error(taken.error().reason, "no snapshot was taken: " + taken.error().message);
    LOG_INFO("server", "snapshot " << taken->name << " taken");
    here_.newest_s = unix_seconds(&*taken);
    if (parts_.bucket) sender_.post([this] { send(); });
  }
  // The snapshot stays due on a follower until it is sure of a leader, because it may be elected itself.
  if (due && (leads || (due_at <= now - kLeaderLook && !parts_.store.out_of_touch_since()))) served_ = now;
  return parts_.folder.prune(cluster, parts_.store.revision(), settings.here);
}

void SnapshotKeeper::send() {
  sender_.cancel(retry_);
  if (const Status done = catch_up(); done) {
    pause_ = seconds(0);
  } else {
    const std::string message = "cannot sync snapshots to the bucket: " + done.error().message;
    failed(in_bucket_, kSnapshotUploadFailed, message);
    const SnapshotFiles files = up_to_revision(parts_.folder.list(), parts_.store.revision());
    const int64_t newest_s = unix_seconds(newest_of(files, parts_.cluster()));
    if (pause_.count() == 0) {
      failing_since_ = clock_.mono();
      newest_at_first_failure_s_ = newest_s;
    }
    if (newest_s != newest_at_first_failure_s_ || clock_.mono() - failing_since_ >= kLongestUploadOutage)
      set_fault(kSnapshotUploadFailed, message);
    pause_ = std::clamp(2 * pause_, seconds(2), kLongestSendPause);
    retry_ = sender_.post_after(pause_, [this] { send(); });
  }
}

Status SnapshotKeeper::catch_up() {
  Bucket& bucket = *parts_.bucket;
  const Retention keep = parts_.settings.in_bucket;
  const std::string cluster = parts_.cluster();
  if (cluster.empty()) return {};
  if (!doubtful_.empty() && bucket.remove(doubtful_)) doubtful_.clear();
  SnapshotFiles there = TRY(list_snapshots(bucket, cluster));
  there = up_to_revision(std::move(there), parts_.store.revision());
  std::erase_if(there, [&](auto& f) { return name_in_bucket(f) == doubtful_; });
  in_bucket_.newest_s = unix_seconds(newest_of(there, cluster));
  SnapshotFiles here = parts_.folder.list();
  here = up_to_revision(std::move(here), parts_.store.revision());
  Status sent;
  std::string newest_sent;
  for (const SnapshotFile& file : unsent(here, there, cluster, keep, clock_.now())) {
    if (!os::exists(parts_.folder.path_of(file.name))) continue;  // it has been pruned meanwhile
    sent = send_snapshot(bucket, parts_.folder, file);
    if (!sent) {
      doubtful_ = name_in_bucket(file);
      break;
    }
    if (doubtful_ == name_in_bucket(file)) doubtful_.clear();
    there.push_back(file);
    if (newest_sent.empty()) newest_sent = file.name;
  }
  in_bucket_.newest_s = unix_seconds(newest_of(there, cluster));
  Status pruned =
      prune_bucket(bucket, parts_.folder, there, superfluous(there, cluster, keep, clock_.now()), newest_sent);
  if (!pruned && !pruned.error().is(Reason::kInvalid)) return pruned;
  // A retry would only download it again. The next snapshot takes its place.
  if (!pruned) failed(in_bucket_, kSnapshotUploadFailed, pruned.error().message);
  if (sent) set_fault(kSnapshotUploadFailed, pruned ? "" : pruned.error().message);
  return sent;
}

void SnapshotKeeper::set_fault(const char* reason, const std::string& message) {
  if (message.empty()) {
    if (faults_.lock()->erase(reason) > 0) (void)os::remove_file(note_of(reason));
  } else if (faults_.lock()->insert_or_assign(reason, message).second) {
    (void)os::write_file_atomic(note_of(reason), "", 0600);
  }
}

void SnapshotKeeper::failed(Outcomes& where, const char* reason, const std::string& message) {
  ++where.failures;
  LOG_WARN("server", message);
  parts_.warn(reason, message);
}

std::string SnapshotKeeper::metrics() const {
  std::string text;
  const auto series = [&](const std::string& name, const char* type, const char* help, int64_t here, int64_t there) {
    text += "# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n";
    text += name + "{place=\"disk\"} " + std::to_string(here) + "\n";
    if (parts_.bucket) text += name + "{place=\"bucket\"} " + std::to_string(there) + "\n";
  };
  series("skerry_snapshot_newest_timestamp_seconds", "gauge", "When the newest snapshot was taken; 0: none is known.",
         here_.newest_s, in_bucket_.newest_s);
  series("skerry_snapshot_failures_total", "counter", "Attempts to take or send snapshots that have failed.",
         here_.failures, in_bucket_.failures);
  return text;
}

}  // namespace skerry::backup
