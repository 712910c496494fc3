#include "app/commands/migrate_takeover.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <iostream>

#include "app/commands/migrate_plan.h"
#include "app/commands/take_down.h"
#include "app/node/lifecycle.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "lib/os/signals.h"
#include "ops/migrate/follower.h"
#include "ops/migrate/notice.h"
#include "ops/migrate/progress.h"
#include "ops/migrate/read_cluster.h"
#include "ops/migrate/rollback_risks.h"
#include "ops/migrate/site_copy.h"
#include "ops/migrate/takeover.h"
#include "ops/migrate/units.h"
#include "ops/upgrade/release.h"

namespace skerry::app {
namespace {

using migrate::Phase, migrate::Record, migrate::Role;

bool is_at_rest(Phase phase) {
  return phase == Phase::kMigrated || phase == Phase::kRolledBack || phase == Phase::kFinished;
}

std::string describe_phase(const Record& record) {
  switch (record.phase) {
    case Phase::kMigrated:
      return "Skerry has taken over from k3s. On the first server, `skerry migrate rollback` returns to k3s, and "
             "`skerry "
             "migrate finish` removes it";
    case Phase::kRolledBack:
      return "The host has rolled back to k3s: " + record.message;
    case Phase::kFinished:
      return "k3s has been removed from this host";
    default:
      return std::string("The migration is in the phase ") + migrate::phase_name(record.phase);
  }
}

Result<Record> read_begun_migration() {
  Result<Record> record = migrate::read_record();
  if (!record && record.error().is(Reason::kNotFound))
    return Error(Reason::kNotFound, "no migration has begun on this host");
  return record;
}

Result<os::Fd> lock_migration() {
  os::Fd lock(::open("/run/skerry-migrate.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || ::flock(lock.get(), LOCK_EX) != 0) return errno_error("locking /run/skerry-migrate.lock", errno);
  return lock;
}

// The service must be stopped. It is enabled first, so that no reboot leaves a record without it.
Status start_worker(const Record& record) {
  TRY(os::make_dirs("/etc/skerry"));
  TRY(os::make_dirs(migrate::kRecordDirectory, 0700));
  TRY(os::remove_file(migrate::record_path("log")));
  migrate::clear_failure();
  TRY(migrate::install_worker(record));
  TRY(migrate::write_record(record));
  return migrate::systemctl({"start", migrate::kWorkerService});
}

// Prints the log until the migration rests. It succeeds if that is in the phase `wanted`.
Status follow_migration(Phase wanted) {
  for (size_t shown = 0;; sleep_for(milliseconds(100))) {
    const Record record = TRY(migrate::read_record());
    const std::string log = os::read_file(migrate::record_path("log")).value_or("");
    const size_t end = log.rfind('\n') + 1;
    if (shown < end) std::cout << log.substr(shown, end - shown) << std::flush;
    shown = end;
    if (const std::string failure = migrate::current_failure(); !failure.empty() && !is_at_rest(record.phase))
      return internal_error(
          failure + ".\nThe service skerry-migrate keeps trying, and `skerry migrate status` shows its progress");
    if (!is_at_rest(record.phase)) continue;
    if (record.phase != wanted) return internal_error(describe_phase(record));
    std::cout << describe_phase(record) << std::endl;
    return {};
  }
}

// An earlier command may have been killed after it had stopped the service.
Status ensure_worker_runs(const Record& record) {
  return is_at_rest(record.phase) ? Status() : migrate::systemctl({"start", migrate::kWorkerService});
}

Status install_own_executable(const std::string& path) {
  if (os::own_executable() == path) return {};
  TRY(os::make_dirs(path.substr(0, path.rfind('/'))));
  return upgrade::copy_executable("/proc/self/exe", path);
}

Status begin_migration(const Options& options) {
  const Result<os::Fd> lock = lock_migration();
  if (!lock) return lock.error();
  if (const Result<Record> earlier = migrate::read_record(); earlier && earlier->phase != Phase::kRolledBack) {
    if (earlier->phase == Phase::kFinished) return Error(Reason::kConflict, describe_phase(*earlier));
    return ensure_worker_runs(*earlier);
  } else if (!earlier && !earlier.error().is(Reason::kNotFound)) {
    return earlier.error();
  }
  std::cout << "This command is experimental and has not been tested with a real k3s." << std::endl;
  const Record record = TRY(plan_migration(options));
  (void)migrate::systemctl({"stop", migrate::kWorkerService});
  TRY(install_own_executable(record.executable));
  TRY(start_worker(record));
  std::cout << "The migration continues if you disconnect. Run this command again to follow it." << std::endl;
  return {};
}

// Returns what the user has accepted.
Result<migrate::RollbackSurvey> check_may_roll_back(const Record& record, bool is_forced) {
  if (record.phase >= Phase::kFinishing) return Error(Reason::kGone, "`skerry migrate finish` has removed k3s");
  const migrate::RollbackSurvey unchanged{.other_nodes = record.other_nodes};
  if (record.phase <= Phase::kWaiting || record.phase == Phase::kRollingBack) return unchanged;
  if (record.phase >= Phase::kVerifying) TRY(migrate::check_k3s_is_installed(record));
  if (record.role != Role::kFirstServer) {
    const std::string advice = "run this on the first server, and all hosts follow";
    // With an external datastore, its k3s would run all pods a second time.
    if (record.role == Role::kServer && migrate::is_skerry(migrate::ask_servers(record)))
      return Error(Reason::kConflict, advice);
    if (!is_forced) return Error(Reason::kConflict, advice + ". To roll back only this host, add --force");
  }
  if (record.role != Role::kFirstServer || record.phase < Phase::kVerifying) return unchanged;
  migrate::RollbackSurvey survey = migrate::survey_rollback(record);
  std::vector<std::string> risks = survey.risks;
  risks.insert(risks.end(), survey.outages.begin(), survey.outages.end());
  if (!is_forced && !risks.empty())
    return Error(Reason::kConflict,
                 "nothing was changed. To accept all of these risks, add --force:\n  " + join(risks, "\n  "));
  for (const std::string& risk : risks) std::cout << "Accepted with --force: " << risk << std::endl;
  return survey;
}

Status check_may_finish(const Record& record) {
  if (record.phase != Phase::kMigrated) return Error(Reason::kConflict, describe_phase(record) + ", so k3s stays");
  if (record.role != Role::kFirstServer) {
    // The Node may take a moment to show that the first server has finished.
    for (int i = 0; migrate::site_phase(record) != migrate::phase_name(Phase::kFinished);
         ++i, sleep_for(milliseconds(200)))
      if (i == 25)
        return Error(Reason::kConflict,
                     "this node must be Ready, and `skerry migrate finish` must run on the first server first");
    return {};
  }
  const auto config = migrate::load_kubeconfig(record.kubeconfig());
  if (config && migrate::connect_to(*config)->ask_text("/readyz")) return {};
  return Error(Reason::kServiceUnavailable, "Skerry's API is not ready, so k3s stays");
}

Status request_phase(Phase phase, const Options& options) {
  const Result<os::Fd> lock = lock_migration();
  if (!lock) return lock.error();
  const auto is_under_way = [&](const Record& record) {
    return record.phase == phase ||
           record.phase == (phase == Phase::kFinishing ? Phase::kFinished : Phase::kRolledBack);
  };
  const Record seen = TRY(read_begun_migration());
  // --force ends the wait for a host.
  if (is_under_way(seen) && (seen.phase != Phase::kRollingBack || !options.flag("force")))
    return ensure_worker_runs(seen);
  migrate::RollbackSurvey accepted;
  if (phase == Phase::kFinishing) TRY(check_may_finish(seen));
  else accepted = TRY(check_may_roll_back(seen, options.flag("force")));
  // A lost connection must not leave the service stopped.
  const sigset_t signals = os::stop_signals();
  sigset_t before;
  ::sigprocmask(SIG_BLOCK, &signals, &before);
  (void)migrate::systemctl({"stop", migrate::kWorkerService});
  Record record = TRY(migrate::read_record());
  if (phase == Phase::kRollingBack && record.phase != Phase::kRolledBack) {
    if (seen.phase >= Phase::kVerifying) record.other_nodes = accepted.other_nodes;
    if (record.phase != phase) record.message = "a user has asked for it";
    record.phase = phase;
    record.is_rollback_requested = true;
    record.may_skip_hosts = seen.phase == phase || !accepted.outages.empty();
  } else if (record.phase == seen.phase) {
    record.phase = phase;
  }
  if (options.given("timeout")) record.timeout_s = std::chrono::ceil<seconds>(options.duration("timeout")).count();
  Status started = start_worker(record);
  if (!started) (void)migrate::systemctl({"start", migrate::kWorkerService});
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  return started;
}

Status stop_skerry_and_pods(const Record& record) {
  (void)os::write_file_atomic(kStopPodsMarker, "", 0600, os::Durability::kProcess);
  Complaints complaints;
  const Targets found = TRY(find_targets({"--service", record.service()}));
  for (const Target& target : found.targets) take_down(target, complaints);
  TRY(os::remove_file(kStopPodsMarker));
  return complaints.list().empty() ? Status() : internal_error(join(complaints.list(), "; "));
}

Status resume_migration() {
  constexpr seconds kRetryDelay{10};
  if (std::getenv("INVOCATION_ID") == nullptr)
    return Error(Reason::kForbidden, "only the service skerry-migrate may run this");
  migrate::clear_failure();
  (void)os::remove_file(kStopPodsMarker);
  const Result<Record> record = migrate::read_record();
  if (!record && record.error().is(Reason::kNotFound)) return migrate::remove_worker();
  Status done =
      record ? migrate::continue_migration(*record, [&] { return stop_skerry_and_pods(*record); }) : record.error();
  if (done) return done;
  migrate::report_failure(done.error().message);
  sleep_for(kRetryDelay);
  return done;
}

// Without a readable record, k3s stays blocked, so that only Skerry can serve.
void await_start() {
  for (std::string shown;; sleep_for(milliseconds(200))) {
    const Result<Record> record = migrate::read_record();
    const std::string reason = record ? migrate::reason_to_hold_skerry(*record) : "";
    if (reason.empty()) return;
    if (std::exchange(shown, reason) != reason) std::cout << "Waiting: " << reason << std::endl;
  }
}

void print_migration_status(const Record& record, bool as_json) {
  const bool is_watched = !is_at_rest(record.phase) || record.phase == Phase::kMigrated;
  const std::string failure = is_watched ? migrate::current_failure() : "";
  if (as_json)
    std::cout << json::dump(
        json::object_of("phase", migrate::phase_name(record.phase), "message", record.message, "error", failure));
  else
    std::cout << os::read_file(migrate::record_path("log")).value_or("")
              << (failure.empty() ? "" : "Error: " + failure + "\n") << describe_phase(record);
  std::cout << "\n";
}

}  // namespace

Status run_takeover_command(const std::string& subcommand, const Options& options) {
  if (::geteuid() != 0) return Error(Reason::kForbidden, "this needs root. Run it with sudo");
  if (subcommand == "resume") return resume_migration();
  if (subcommand == "await-start") {
    await_start();
    return {};
  }
  if (subcommand == "status") {
    print_migration_status(TRY(read_begun_migration()), options.text("output") == "json");
    return {};
  }
  if (subcommand == "from-k3s") {
    TRY(begin_migration(options));
    return follow_migration(Phase::kMigrated);
  }
  const bool finishes = subcommand == "finish";
  TRY(request_phase(finishes ? Phase::kFinishing : Phase::kRollingBack, options));
  return follow_migration(finishes ? Phase::kFinished : Phase::kRolledBack);
}

Status check_no_open_migration() {
  const Result<Record> record = migrate::read_record();
  if (!record) return record.error().is(Reason::kNotFound) ? Status() : record.error();
  if (record->phase == Phase::kRolledBack || record->phase == Phase::kFinished) return {};
  return Error(Reason::kConflict,
               "this would delete the volumes that Skerry has taken over from k3s. First run `skerry migrate rollback` "
               "to keep them, or `skerry migrate finish`");
}

}  // namespace skerry::app
