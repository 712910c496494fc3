#include "ops/upgrade/trial.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "lib/base/clock.h"
#include "lib/base/duration.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/base/version_skew.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "ops/upgrade/record.h"
#include "ops/upgrade/release.h"

namespace skerry::upgrade {
namespace {

constexpr const char* kJudgeVariable = "UPGRADE_JUDGE";
// A version that takes the machine down with it is never seen to fail.
constexpr int kMostStarts = 3;
constexpr seconds kTimeToStop{30};
// However little the new version was given: to put data back because a machine is slow would lose writes.
constexpr milliseconds kLeastTimeToReturn = seconds(120);

bool told_to_stop_within(milliseconds time) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  const timespec pause{0, static_cast<long>(time.count() * 1'000'000)};
  return sigtimedwait(&signals, nullptr, &pause) > 0;
}

class Trial {
 public:
  Trial(const Machine& machine, const std::vector<std::string>& argv, Record record)
      : machine_(machine), argv_(argv), record_(std::move(record)) {}

  Result<Sequel> run() {
    // A rollback that was begun has to be finished by whichever version is installed.
    if (record_.phase != Phase::kKeeping && record_.phase != Phase::kRestoring && record_.from != machine_.build)
      finish(Phase::kFailed, "something else replaced the executable during the upgrade");
    if (record_.phase == Phase::kStaged) save();
    if (record_.phase == Phase::kTrying) try_next();
    if (record_.phase == Phase::kKeeping) keep();
    while (record_.phase == Phase::kReturning && !stopped_) try_own();
    if (record_.phase == Phase::kRestoring) TRY(restore());
    // Also what this process had started when it served, and the other version has replaced.
    while (::waitpid(-1, nullptr, WNOHANG) > 0) continue;
    return stopped_ ? Sequel::kStop : record_.phase == Phase::kDone ? Sequel::kRestart : Sequel::kServe;
  }

  Status give_up(const std::string& why) {
    record_.message = why + (os::exists(saved()) ? "; the data from before the upgrade is in " + saved() : "");
    TRY(note(record_.phase == Phase::kStaged ? Phase::kFailed : Phase::kReturned));
    LOG_WARN("upgrade", "not upgraded to " << record_.to << ": " << record_.message);
    return os::remove_file(record_.next);
  }

 private:
  std::string saved() const { return machine_.saved_dir(); }

  Status note(Phase phase) {
    record_.phase = phase;
    Status written = write_record(machine_.dir, record_);
    if (!written) LOG_WARN("upgrade", written.error().message);
    return written;
  }

  void finish(Phase phase, std::string message) {
    record_.message = std::move(message);
    (void)os::remove_file(record_.next);
    if (phase == Phase::kDone) LOG_INFO("upgrade", record_.message);
    else LOG_ERROR("upgrade", "not upgraded to " << record_.to << ": " << record_.message);
    // While the record names an earlier phase, the next start may need the saved data.
    if (note(phase) || remove_record(machine_.dir)) (void)os::remove_tree(saved());
  }

  void save() {
    Status done = os::remove_tree(saved());
    if (done) done = machine_.save_data(saved());
    if (done) {
      record_.phase = Phase::kTrying;
      return;
    }
    (void)os::remove_tree(saved());  // It may have filled the disk, and without a record a plan would try again.
    finish(Phase::kFailed, "the data could not be saved: " + done.error().message);
  }

  void try_next() {
    std::string why;
    if (++record_.starts > kMostStarts)
      why = "the machine or the service restarted repeatedly before the new version proved healthy";
    else if (!note(Phase::kTrying)) why = "cannot write the upgrade record to disk";
    else why = watch(record_.next, record_.timeout, record_.soak, why_worse);
    if (stopped_) return;
    if (why.empty() && note(Phase::kKeeping)) return;
    go_back(why.empty() ? "cannot write the upgrade record to disk" : why);
  }

  // Without its executable it is never tried again, whatever a full disk makes of the record.
  void go_back(const std::string& why) {
    LOG_ERROR("upgrade", record_.to << " has failed: " << why);
    record_.message = why;
    (void)os::remove_file(record_.next);
    (void)note(Phase::kReturning);
  }

  // The installed name never lacks an executable.
  void keep() {
    std::string remark;
    if (os::exists(record_.next)) {
      const std::string previous = previous_of(record_.executable);
      (void)os::remove_file(previous);
      if (::link(record_.executable.c_str(), previous.c_str()) != 0)
        if (const Status copied = copy_executable(record_.executable, previous); !copied)
          remark = "; the previous version could not be kept: " + copied.error().message;
      if (const Status moved = os::rename_file(record_.next, record_.executable); !moved)
        return go_back(moved.error().message);
    } else if (machine_.build == record_.from && bare_version(machine_.build) != record_.to) {
      // Had it been renamed, this process would be the new version.
      return go_back("its executable was removed before it was installed");
    }
    if (const Status synced = os::sync_directory(record_.executable.substr(0, record_.executable.rfind('/') + 1));
        !synced)
      remark += "; a power cut may undo it: " + synced.error().message;
    finish(Phase::kDone, "upgraded from " + bare_version(record_.from) + " to " + record_.to + remark);
  }

  // What the new version has acknowledged is kept wherever that is possible.
  void try_own() {
    const std::string why = watch(record_.executable, std::max(record_.timeout, kLeastTimeToReturn), {}, why_unusable);
    if (stopped_) return;
    if (why.empty())
      return finish(Phase::kReturned,
                    record_.message + "; rolled back to " + bare_version(record_.from) + ", nothing was lost");
    // The host may lack its address or its encryption keys after a boot, which older data does not cure.
    const Result<ServerData> data = machine_.examine_data(saved());
    if (!data) return keep_current_data(why, "The data in " + saved() + " was not restored: " + data.error().message);
    if (*data == ServerData::kIntact) {
      const Result<bool> has_restored_keys =
          std::exchange(has_checked_keys_, true) ? false : machine_.restore_keys(saved(), machine_.aside_dir());
      if (!has_restored_keys)
        record_.message += "; its key files could not be restored: " + has_restored_keys.error().message;
      if (has_restored_keys.value_or(false)) {
        record_.message += "; damaged key files were restored";
        return;  // The phase stays, so it is tried once more.
      }
      return keep_current_data(why, "Its store is intact, so restoring " + saved() + " would lose writes");
    }
    record_.message +=
        "; " + bare_version(record_.from) + " could not use the data that the new version left (" + why + ")";
    (void)note(Phase::kRestoring);
  }

  void keep_current_data(const std::string& failure, const std::string& reason) {
    record_.message += "; " + bare_version(record_.from) + " does not serve either (" + failure + "). " + reason;
    LOG_ERROR("upgrade", record_.message);
    (void)note(Phase::kReturned);
  }

  Status restore() {
    const std::string aside = machine_.aside_dir();
    if (const Status prepared = machine_.prepare_rollback(saved(), aside); !prepared) {
      // The saved ones stay for a person: nobody knows what would be lost at some later start.
      record_.message += ", and the data saved in " + saved() + " could not be restored: " + prepared.error().message;
      LOG_ERROR("upgrade", record_.message);
      (void)note(Phase::kReturned);
      return {};
    }
    // Unless the record says so, the next start would serve with half of the files.
    Status done = note(Phase::kRestoring);
    if (done) done = machine_.finish_rollback(saved());
    if (!done)
      return internal_error("the rollback of the upgrade is unfinished, and the next start continues it: " +
                            done.error().message);
    finish(Phase::kReturned,
           record_.message + ", so the data from before the upgrade was restored; the newer data is in " + aside);
    return {};
  }

  Result<pid_t> spawn(const std::string& executable) const {
    os::SpawnOptions child{
        .program = executable, .argv = argv_, .env = {}, .stdout_fd = STDOUT_FILENO, .stderr_fd = STDERR_FILENO};
    for (char** variable = environ; *variable != nullptr; ++variable)
      if (!starts_with(*variable, "NOTIFY_SOCKET=")) child.env.emplace_back(*variable);
    child.env.push_back(std::string(kJudgeVariable) + "=" + std::to_string(::getpid()));
    return os::spawn(child);
  }

  // Runs it until `judge` has found nothing for `soak`, and ends it. Why not; empty: it has passed.
  std::string watch(const std::string& executable, milliseconds timeout, milliseconds soak,
                    std::string (*judge)(const Health&, const Health&)) {
    LOG_INFO("upgrade", "trying " << executable << ", for " << format_duration(timeout) << " at most");
    const auto child = spawn(executable);
    if (!child) return "it cannot be started: " + child.error().message;
    const SystemClock clock;
    const MonoTime due = clock.mono() + timeout;
    std::string why = "it did not start";
    for (MonoTime well_since = MonoTime::max(); !(stopped_ = told_to_stop_within(milliseconds(250)));) {
      if (int status = 0; ::waitpid(*child, &status, WNOHANG) == *child)
        return WIFSIGNALED(status) ? "it was killed by signal " + std::to_string(WTERMSIG(status))
                                   : "it exited with exit code " + std::to_string(WEXITSTATUS(status));
      const std::string found = judge(record_.before, machine_.look(*child));
      const MonoTime now = clock.mono();
      well_since = found.empty() ? std::min(well_since, now) : MonoTime::max();
      if (!found.empty()) why = found;
      if (found.empty() && now - well_since >= soak) why.clear();
      if (why.empty() || now >= due) break;
    }
    os::end_process(*child, kTimeToStop);
    return why.empty() ? why : "after " + format_duration(timeout) + ": " + why;
  }

  const Machine& machine_;
  const std::vector<std::string>& argv_;
  Record record_;
  bool stopped_ = false, has_checked_keys_ = false;
};

}  // namespace

bool is_on_trial() { return std::getenv(kJudgeVariable) != nullptr; }

Result<Sequel> carry_on(const Machine& machine, const std::vector<std::string>& argv) {
  const os::Fd lock = TRY(lock_upgrades(machine.dir));
  auto record = TRY(read_record_at_start(machine.dir));
  if (!record || is_over(record->phase)) return Sequel::kServe;
  if (const pid_t other = machine.running(); other != 0) {
    if (record->phase == Phase::kStaged)
      return Error(Reason::kConflict, "the data directory is in use by another skerry");
    os::end_process(other, kTimeToStop);  // its judge was killed
  }
  return Trial(machine, argv, std::move(*record)).run();
}

Status finish_begun_rollback(const Machine& machine) {
  auto record = TRY(read_record_at_start(machine.dir));
  if (!record || record->phase != Phase::kRestoring) return {};
  const os::Fd lock = TRY(lock_upgrades(machine.dir));
  TRY(Trial(machine, {}, std::move(*record)).run());
  return {};
}

Status give_up(const Machine& machine, const std::string& why) {
  auto record = TRY(read_record_at_start(machine.dir));
  if (!record || is_over(record->phase) || record->phase == Phase::kKeeping) return {};
  const os::Fd lock = TRY(lock_upgrades(machine.dir));
  return Trial(machine, {}, std::move(*record)).give_up(why);
}

}  // namespace skerry::upgrade
