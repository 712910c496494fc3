#include "ops/migrate/takeover.h"

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "ops/migrate/follower.h"
#include "ops/migrate/host_files.h"
#include "ops/migrate/k3s_runtime.h"
#include "ops/migrate/leader.h"
#include "ops/migrate/notice.h"
#include "ops/migrate/progress.h"
#include "ops/migrate/read_cluster.h"
#include "ops/migrate/rollback_risks.h"
#include "ops/migrate/site_copy.h"
#include "ops/migrate/units.h"

namespace skerry::migrate {
namespace {

bool leads(const Record& record) { return record.role == Role::kFirstServer; }

Status go_forward(Record& record, const StopSkerry& stop_skerry) {
  if (record.phase >= Phase::kVerifying && !is_k3s_blocked())
    return internal_error("an earlier rollback could not be recorded");
  return leads(record) ? lead_migration(record) : follow_first_server(record, stop_skerry);
}

// Fails if k3s must not return by itself. Otherwise it adds the nodes that have migrated late to the record.
Status prepare_automatic_rollback(Record& record, const Error& fault) {
  if (record.phase < Phase::kVerifying) return {};
  TRY(check_k3s_is_installed(record));
  if (!leads(record) || !is_k3s_blocked() || fault.is(Reason::kConflict)) return {};
  const RollbackSurvey survey = survey_rollback(record);
  if (!survey.risks.empty())
    return Error(Reason::kConflict, "k3s does not return by itself, because " + join(survey.risks, ", and ") +
                                        ". Repair the workloads, or run `skerry migrate rollback --force`");
  record.other_nodes = survey.other_nodes;
  return {};
}

// k3s is about to start this node's pods elsewhere.
Status leave_site(const Record& record, const StopSkerry& stop_skerry) {
  TRY(systemctl({"disable", record.service()}));
  TRY(stop_skerry());
  log_progress("Skerry and its pods are stopped, and this host has no k3s. The volumes are kept");
  if (!leads(record)) follow_rollback(record);
  return {};
}

Status stay_without_k3s(Record& record, const Error& fault, const Error& obstacle, const StopSkerry& stop_skerry) {
  const std::string message = fault.message + ", but " + obstacle.message;
  log_progress("Warning: " + message);
  if (fault.is(Reason::kConflict)) TRY(leave_site(record, stop_skerry));
  if (record.phase == Phase::kMigrated) return remove_worker();
  record.verifications = 1;  // The next one may succeed.
  (void)write_record(record);
  return internal_error(message);
}

Status await_k3s(const Record& record) {
  Status runs = wait_until(seconds(std::max<int64_t>(record.timeout_s, 120)), [&]() -> std::string {
    if (record.role != Role::kAgent) {
      const auto config = load_kubeconfig(record.k3s_kubeconfig);
      if (!config || !read_resources(*config, {api::kNodes}).is_complete(api::kNodes))
        return "k3s's API does not answer";
    }
    // An agent starts nothing without a server of k3s.
    const bool expects_node =
        !record.node.empty() && (record.role != Role::kAgent || ask_servers(record) == Answer::kK3s);
    return !expects_node || is_containerd_running() ? "" : "k3s has not started its containerd";
  });
  if (!runs) runs.error().message += ". See `journalctl -u " + record.k3s_service + "`";
  return runs;
}

Status roll_back(Record& record, const StopSkerry& stop_skerry) {
  log_progress("Rolling back: " + record.message);
  TRY(undo_switch(record, stop_skerry));
  if (!leads(record)) follow_rollback(record);
  else if (is_k3s_blocked()) TRY(lead_rollback(record));
  TRY(resume_k3s(record));
  Status runs = await_k3s(record);
  if (runs) return enter_phase(record, Phase::kRolledBack);
  // Servers that have missed the end of the rollback wait for k3s, while its etcd waits for them.
  if (leads(record) && !record.server_urls.empty() && systemctl({"stop", record.k3s_service})) {
    announce_k3s(record, seconds(15));
    TRY(resume_k3s(record));
  }
  return runs;
}

Status finish_migration(Record& record) {
  if (leads(record)) TRY(annotate_nodes(record, Phase::kFinished, seconds(record.timeout_s)));
  log_progress("Removing k3s");
  TRY(remove_k3s_programs(record));
  TRY(remove_k3s_data(record, kConfigFile));
  record.environment.clear();
  for (const char* file : {"imported.json", kExpectedHealthFile}) TRY(os::remove_file(record_path(file)));
  return enter_phase(record, Phase::kFinished);
}

}  // namespace

Status continue_migration(Record record, const StopSkerry& stop_skerry) {
  if (record.phase <= Phase::kMigrated) {
    const Status outcome = go_forward(record, stop_skerry);
    if (outcome) return remove_worker();
    if (const Status possible = prepare_automatic_rollback(record, outcome.error()); !possible)
      return stay_without_k3s(record, outcome.error(), possible.error(), stop_skerry);
    record.message = outcome.error().message;
    // With a full disk the phase stays as it is. Each of those phases leads here again.
    (void)enter_phase(record, Phase::kRollingBack);
  }
  if (record.phase == Phase::kRollingBack) TRY(roll_back(record, stop_skerry));
  if (record.phase == Phase::kFinishing) TRY(finish_migration(record));
  return remove_worker();
}

}  // namespace skerry::migrate
