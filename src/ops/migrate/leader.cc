#include "ops/migrate/leader.h"

#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "ops/backup/namespaces/cluster.h"
#include "ops/migrate/expectation.h"
#include "ops/migrate/fence.h"
#include "ops/migrate/host_files.h"
#include "ops/migrate/host_switch.h"
#include "ops/migrate/k3s_runtime.h"
#include "ops/migrate/notice.h"
#include "ops/migrate/progress.h"
#include "ops/migrate/read_cluster.h"
#include "ops/migrate/site_copy.h"
#include "ops/migrate/units.h"

namespace skerry::migrate {
namespace {

constexpr seconds kHealthyFor{15}, kTimeForHeartbeat{60};
constexpr char kOthersHaveLeft[] = "another server has returned to k3s";
// A version that takes the host down with it is never seen to fail.
constexpr int64_t kMostVerifications = 3;

Result<SitePlan> await_other_hosts(Record& record) {
  SitePlan plan;
  TRY(wait_until(kTimeForOtherHosts, [&]() -> std::string {
    Result<SitePlan> planned = plan_site(record);
    if (!planned) return planned.error().message;
    plan = std::move(*planned);
    if (plan.unprepared.empty()) return "";
    return "`skerry migrate from-k3s` has not prepared " + join(plan.unprepared, ", ") + " yet";
  }));
  for (const std::string& node : plan.absent_nodes)
    log_progress("Warning: node " + node + " is not Ready and is left out. Run `skerry migrate from-k3s` on it later");
  record.address = plan.own_address;
  record.server_urls.clear();
  for (const std::string& address : plan.other_servers) record.server_urls.push_back(record.api_url(address));
  record.other_nodes.clear();
  for (const auto& [node, storage] : plan.conversion.nodes)
    if (node != record.node) record.other_nodes.push_back(node);
  return plan;
}

// The other servers close their ports when they see this phase, and open them when this one answers as k3s again.
Status freeze_site(Record& record, const SitePlan& plan) {
  const auto find_open_server = [&]() -> std::string {
    for (const std::string& address : plan.other_servers)
      if (!refuses_connections(address, record.api_port()))
        return "the server " + address + " has not closed its API port";
    return "";
  };
  TRY(copy_k3s_files(record));
  log_progress("Closing k3s's API and copying its objects");
  record.phase = Phase::kFreezing;
  TRY(write_record(record));
  TRY(close_api_port(record.api_port()));
  TRY(publish_status(record));
  TRY(wait_until(seconds(30), find_open_server));
  TRY(copy_cluster(record, plan));
  const std::string reopened = find_open_server();
  return reopened.empty() ? enter_phase(record, Phase::kSwitching) : internal_error(reopened);
}

// The result is null if there is nobody to tell.
Result<std::unique_ptr<NoticeServer>> give_notice(const Record& record, Answer notice) {
  static const SystemClock clock;
  if (record.other_nodes.empty()) return std::unique_ptr<NoticeServer>();
  return NoticeServer::start(record, notice, clock);
}

WaitCheck check_confirmations(const Record& record, NoticeServer* notice) {
  return [&record, notice]() -> Result<std::string> {
    const auto missing = notice != nullptr ? TRY(notice->missing(record.other_nodes)) : record.other_nodes;
    return missing.empty() ? "" : "the stop of the pods on " + join(missing, ", ") + " is not confirmed";
  };
}

Status stop_on_all_hosts(const Record& record, Answer request, Status (*stop_own)(const Record&)) {
  const auto notice = TRY(give_notice(record, request));
  TRY(stop_own(record));
  return wait_until(seconds(record.timeout_s + 30), check_confirmations(record, notice.get()));
}

// Skerry starts only when no pod runs on any of the nodes.
Status switch_site(Record& record) {
  TRY(stop_k3s(record));
  TRY(stop_on_all_hosts(record, Answer::kUnmountNotice, release_network_volumes));
  TRY(stop_on_all_hosts(record, Answer::kSwitchNotice, stop_k3s_pods));
  log_progress("Starting Skerry");
  return start_skerry(record);
}

// A rollback needs to know this even if the API has failed by then.
void note_what_runs(Record& record, const ClusterFacts& cluster) {
  bool has_changed = cluster.is_complete(api::kNodes) && !std::exchange(record.has_served, true);
  for (const SiteNode& node : site_nodes(cluster))
    if (node.has_joined && node.has_migrated && node.name != record.node &&
        std::ranges::count(record.other_nodes, node.name) == 0) {
      record.other_nodes.push_back(node.name);
      has_changed = true;
    }
  if (has_changed) (void)write_record(record);
}

Status verify_site(Record& record) {
  if (++record.verifications > kMostVerifications)
    return internal_error("the host or the migration has restarted repeatedly before the workloads were healthy");
  TRY(enter_phase(record, Phase::kVerifying));
  const std::string text = TRY(os::read_file(record_path(kExpectedHealthFile)));
  const Json expected = TRY(json::parse_json(text));
  const SystemClock clock;
  std::optional<MonoTime> healthy_since;
  int64_t restarts = 0;
  HeartbeatCheck heartbeats;
  const bool is_resumed = record.verifications > 1;
  TRY(wait_until(seconds(record.timeout_s) + kHealthyFor + (is_resumed ? kTimeForHeartbeat : seconds(0)),
                 [&]() -> Result<std::string> {
                   if (!healthy_since && ask_servers(record) == Answer::kK3s)
                     return Error(Reason::kConflict, kOthersHaveLeft);
                   const auto config = load_kubeconfig(record.kubeconfig());
                   const ClusterFacts cluster =
                       config ? read_resources(*config, health_resources()) : ClusterFacts{.error = "none"};
                   note_what_runs(record, cluster);
                   HealthVerdict verdict = judge_health(expected, cluster);
                   if (const std::string silence = is_resumed ? heartbeats.judge(expected, cluster) : "";
                       verdict.fault.empty())
                     verdict.fault = silence;
                   if (!verdict.fault.empty() || std::exchange(restarts, verdict.restarts) != verdict.restarts)
                     healthy_since.reset();
                   if (!verdict.fault.empty()) return verdict.fault;
                   if (!healthy_since) healthy_since = clock.mono();
                   if (const auto ready = connect_to(*config)->ask_text("/readyz"); !ready)
                     return "Skerry's API is not ready: " + ready.error().message;
                   if (clock.mono() - *healthy_since >= kHealthyFor) return "";
                   return "the workloads are ready, but have not stayed so for " + format_duration(kHealthyFor);
                 }));
  return enter_phase(record, Phase::kMigrated);
}

Status patch_nodes(const Record& record, Phase phase) {
  const auto connection = connect_to(TRY(load_kubeconfig(record.kubeconfig())));
  backup::Cluster& cluster = *connection;
  Json patch;
  patch["metadata"]["annotations"][kMigrationAnnotation] = phase_name(phase);
  for (const Json& node : TRY(cluster.list("/api/v1/nodes")))
    if (json::find(node, {"metadata", "annotations"}).contains(kMigrationAnnotation))
      TRY(cluster.ask("PATCH", "/api/v1/nodes/" + json::str(node, {"metadata", "name"}), patch));
  return {};
}

// A user can roll the other servers back while this one is off.
Status watch_other_servers(const Record& record) {
  int answers_of_k3s = 0;
  StrayK3s stray;
  for (bool is_annotated = false;; sleep_for(seconds(is_annotated ? 10 : 1))) {
    const std::string k3s = find_k3s(record, record.server_urls);
    const bool has_left = !k3s.empty() && ask_servers(record) == Answer::kK3s;
    answers_of_k3s = has_left ? answers_of_k3s + 1 : 0;
    if (!has_left) stray.report(k3s);
    if (answers_of_k3s == 2) return Error(Reason::kConflict, kOthersHaveLeft);
    // The annotation ends the other hosts' leases, so it follows the decision that no rollback starts by itself.
    is_annotated = is_annotated || patch_nodes(record, Phase::kMigrated);
    if (is_annotated && record.server_urls.empty()) return {};
  }
}

// How long to wait for a node that does not confirm.
milliseconds rollback_patience(const Record& record) {
  if (record.verifications == 0) return seconds(5);  // Skerry has never started.
  if (!record.is_rollback_requested) return kTimeToSelfFence;
  return std::min(seconds(record.timeout_s), kTimeToStop);
}

}  // namespace

Status lead_migration(Record& record) {
  if (record.phase == Phase::kFreezing || record.phase == Phase::kSwitching)
    return internal_error("the migration was interrupted");
  TRY(prepare_host(record, true));
  if (record.phase == Phase::kWaiting) {
    const SitePlan plan = TRY(await_other_hosts(record));
    TRY(freeze_site(record, plan));
    TRY(switch_site(record));
  }
  if (record.phase != Phase::kMigrated) TRY(verify_site(record));
  return watch_other_servers(record);
}

Status lead_rollback(const Record& record) {
  auto notice = give_notice(record, Answer::kRollbackNotice);
  if (record.verifications > 0 && record.is_rollback_requested && !record.may_skip_hosts) {
    // No lease limits the pods of a host that has completed its migration.
    const std::string remedy = "If those hosts are off, or share no volume, run `skerry migrate rollback --force`";
    if (!notice) return internal_error(notice.error().message + ", so the other hosts cannot be told. " + remedy);
    TRY(wait_for_host(rollback_patience(record), remedy, check_confirmations(record, notice->get())));
  } else if (const Status confirmed =
                 wait_until(rollback_patience(record), check_confirmations(record, notice ? notice->get() : nullptr));
             !confirmed) {
    log_progress("Warning: " + confirmed.error().message + ". A host rolls back when it reaches k3s");
  }
  if (notice) notice->reset();
  // The hosts do not confirm a second time. resume_k3s() reports an error.
  (void)unblock_k3s(record);
  announce_k3s(record, seconds(3));
  return {};
}

void announce_k3s(const Record& record, seconds duration) {
  if (const auto notice = give_notice(record, Answer::kK3s); notice && *notice) sleep_for(duration);
}

Status annotate_nodes(const Record& record, Phase phase, milliseconds timeout) {
  return wait_until(timeout, [&]() -> std::string {
    const Status annotated = patch_nodes(record, phase);
    return annotated ? "" : "the Nodes cannot be annotated: " + annotated.error().message;
  });
}

}  // namespace skerry::migrate
