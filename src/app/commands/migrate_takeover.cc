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
#include "ops/migrate/read_cluster.h"
#include "ops/migrate/site_copy.h"
#include "ops/migrate/takeover.h"
#include "ops/migrate/units.h"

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
    const std::string lines = shown < end ? log.substr(shown, end - shown) : "";
    std::cout << lines << std::flush;
    shown = end;
    const size_t last_line = lines.rfind('\n', lines.size() - 2) + 1;
    if (!is_at_rest(record.phase) && !lines.empty() &&
        std::string_view(lines).substr(last_line).starts_with(migrate::kRetryPrefix))
      return internal_error(
          "the step above has failed. The service skerry-migrate keeps trying, and `skerry migrate status` shows its "
          "progress");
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
  return os::write_file_atomic(path, TRY(os::read_file("/proc/self/exe", 1 << 30)), 0755);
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

// These operators record in their objects which copy of the data is current. k3s would give them the former record.
Status check_no_replicated_state(const kubeconfig::RestConfig& config) {
  const std::vector<api::Gvr> resources = {{"longhorn.io", "v1beta2", "replicas"},
                                           {"postgresql.cnpg.io", "v1", "clusters"},
                                           {"acid.zalan.do", "v1", "postgresqls"},
                                           {"piraeus.io", "v1", "linstorclusters"}};
  const migrate::ClusterFacts cluster = migrate::read_resources(config, resources);
  for (const api::Gvr& gvr : resources)
    if (!cluster.objects(gvr).empty())
      return Error(Reason::kConflict, "k3s has the " + gvr.group_resource() +
                                          " from before the migration, so their operator could choose an outdated copy "
                                          "of the data. If no copy has failed or taken over since, add --force");
  return {};
}

// Returns the other nodes whose pods must stop first. One that cannot be told keeps its pods running, while k3s may
// start them elsewhere.
Result<std::vector<std::string>> check_may_roll_back(const Record& record, bool is_forced) {
  if (record.phase >= Phase::kFinishing) return Error(Reason::kGone, "`skerry migrate finish` has removed k3s");
  if (record.phase <= Phase::kWaiting) return record.other_nodes;
  if (record.phase >= Phase::kVerifying) TRY(migrate::check_k3s_is_installed(record));
  if (record.role != Role::kFirstServer && !is_forced)
    return Error(Reason::kConflict,
                 "run this on the first server, and all hosts follow. To roll back only this host, add --force");
  if (record.role != Role::kFirstServer || record.phase < Phase::kVerifying) return record.other_nodes;
  const auto refusal = [](const std::string& cause) {
    return Error(Reason::kConflict,
                 cause + ", so pods may keep running under Skerry. If the nodes share no volume, add --force");
  };
  const auto config = migrate::load_kubeconfig(record.kubeconfig());
  const auto cluster =
      config ? migrate::read_resources(*config, {api::kNodes}) : migrate::ClusterFacts{.error = "none"};
  if (!cluster.is_complete(api::kNodes) && !record.other_nodes.empty() && !is_forced)
    return refusal("Skerry's API does not answer");
  if (!cluster.is_complete(api::kNodes)) return record.other_nodes;
  if (!is_forced) TRY(check_no_replicated_state(*config));
  std::vector<std::string> others;
  for (const migrate::SiteNode& node : migrate::site_nodes(cluster)) {
    const bool took_part = std::ranges::count(record.other_nodes, node.name) > 0;
    if (node.name == record.node || (!node.has_joined && !took_part)) continue;
    if (!node.has_migrated && !is_forced) return refusal("node " + node.name + " has never run k3s");
    if (node.has_joined && !node.is_ready && !is_forced) return refusal("node " + node.name + " is not Ready");
    if (node.has_migrated) others.push_back(node.name);
  }
  return others;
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
  if (is_under_way(seen)) return ensure_worker_runs(seen);
  std::vector<std::string> others;
  if (phase == Phase::kFinishing) TRY(check_may_finish(seen));
  else others = TRY(check_may_roll_back(seen, options.flag("force")));
  // A lost connection must not leave the service stopped.
  const sigset_t signals = os::stop_signals();
  sigset_t before;
  ::sigprocmask(SIG_BLOCK, &signals, &before);
  (void)migrate::systemctl({"stop", migrate::kWorkerService});
  Record record = TRY(migrate::read_record());
  if (phase == Phase::kRollingBack && seen.phase >= Phase::kVerifying) record.other_nodes = others;
  if (record.phase == seen.phase || (phase == Phase::kRollingBack && !is_under_way(record))) {
    record.phase = phase;
    record.message = phase == Phase::kRollingBack ? "a user has asked for it" : "";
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
  const Result<Record> record = migrate::read_record();
  if (!record && record.error().is(Reason::kNotFound)) return migrate::remove_worker();
  Status done =
      record ? migrate::continue_migration(*record, [&] { return stop_skerry_and_pods(*record); }) : record.error();
  if (done) return done;
  migrate::log_progress(migrate::kRetryPrefix + done.error().message);
  sleep_for(kRetryDelay);
  return done;
}

}  // namespace

Status run_takeover_command(const std::string& subcommand, const Options& options) {
  if (::geteuid() != 0) return Error(Reason::kForbidden, "this needs root. Run it with sudo");
  if (subcommand == "resume") return resume_migration();
  if (subcommand == "status") {
    const Record record = TRY(read_begun_migration());
    if (options.text("output") == "json")
      std::cout << json::dump(json::object_of("phase", migrate::phase_name(record.phase), "message", record.message))
                << "\n";
    else std::cout << os::read_file(migrate::record_path("log")).value_or("") << describe_phase(record) << "\n";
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
