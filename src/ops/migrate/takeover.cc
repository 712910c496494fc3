#include "ops/migrate/takeover.h"

#include "kube/api/pod.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "node/join/join.h"
#include "ops/backup/namespaces/cluster.h"
#include "ops/migrate/expectation.h"
#include "ops/migrate/fence.h"
#include "ops/migrate/host_files.h"
#include "ops/migrate/host_switch.h"
#include "ops/migrate/k3s_runtime.h"
#include "ops/migrate/notice.h"
#include "ops/migrate/read_cluster.h"
#include "ops/migrate/site_copy.h"
#include "ops/migrate/units.h"

namespace skerry::migrate {
namespace {

constexpr std::chrono::hours kTimeForOtherHosts{2};
constexpr seconds kHealthyFor{15};
// A version that takes the host down with it is never seen to fail.
constexpr int64_t kMostVerifications = 3;

// Calls `check` until it returns "", and logs each new reason to wait. Otherwise the error has the last reason.
Status wait_until(milliseconds timeout, const std::function<Result<std::string>()>& check) {
  constexpr seconds kLogInterval{3};
  const SystemClock clock;
  const MonoTime start = clock.mono();
  std::string logged;
  for (MonoTime logged_at = start - kLogInterval + seconds(1);; sleep_for(milliseconds(500))) {
    const std::string reason = TRY(check());
    if (reason.empty()) return {};
    if (clock.mono() - start > timeout)
      return Error(Reason::kTimeout, "after " + format_duration(timeout) + ", " + reason);
    if (reason == logged || clock.mono() - logged_at < kLogInterval) continue;
    log_progress("Waiting: " + (logged = reason));
    logged_at = clock.mono();
  }
}

Status annotate_nodes(const Record& record, Phase phase) {
  const auto connection = connect_to(TRY(load_kubeconfig(record.kubeconfig())));
  backup::Cluster& cluster = *connection;
  Json patch;
  patch["metadata"]["annotations"][kMigrationAnnotation] = phase_name(phase);
  for (const Json& node : TRY(cluster.list("/api/v1/nodes")))
    if (json::find(node, {"metadata", "annotations"}).contains(kMigrationAnnotation))
      TRY(cluster.ask("PATCH", "/api/v1/nodes/" + json::str(node, {"metadata", "name"}), patch));
  return {};
}

Result<kubeconfig::RestConfig> own_credentials(const Record& record) {
  if (record.role != Role::kAgent) return load_kubeconfig(record.kubeconfig());
  return kubeconfig::RestConfig{
      .server = json::str(record.settings, "server"),
      .tls = app::client_tls(TRY(app::kept_identity(record.layout().agent_dir() + "/identity.json")))};
}

class Takeover {
 public:
  Takeover(Record record, const std::function<Status()>& stop_skerry)
      : record_(std::move(record)), stop_skerry_(stop_skerry), timeout_(record_.timeout_s) {}

  Status run() {
    if (record_.phase <= Phase::kMigrated) {
      const Status outcome = leads() ? lead() : follow();
      if (outcome) return remove_worker();
      if (const Status installed = check_k3s_is_installed(record_); !installed && record_.phase >= Phase::kVerifying) {
        log_progress("Warning: " + outcome.error().message + ", but " + installed.error().message);
        if (!leads() && outcome.error().is(Reason::kConflict)) TRY(leave_site());
        return record_.phase == Phase::kMigrated ? remove_worker() : outcome;
      }
      record_.message = outcome.error().message;
      // With a full disk the phase stays as it is. Each of those phases leads here again.
      (void)enter(Phase::kRollingBack);
    }
    if (record_.phase == Phase::kRollingBack) TRY(roll_back());
    if (record_.phase == Phase::kFinishing) TRY(finish());
    return remove_worker();
  }

 private:
  bool leads() const { return record_.role == Role::kFirstServer; }

  Status enter(Phase phase) {
    record_.phase = phase;
    TRY(write_record(record_));
    return phase == Phase::kWaiting || phase == Phase::kFreezing ? publish_status(record_) : withdraw_status();
  }

  Status prepare(bool k3s_has_server) {
    if (record_.phase > Phase::kWaiting) return {};
    if (record_.phase == Phase::kPreparing && !record_.node.empty()) TRY(copy_images(record_, k3s_has_server));
    return enter(Phase::kWaiting);
  }

  Status check_not_undone() const {
    if (record_.phase < Phase::kVerifying || is_k3s_blocked()) return {};
    return internal_error("an earlier rollback could not be recorded");
  }

  Status lead() {
    if (record_.phase == Phase::kFreezing || record_.phase == Phase::kSwitching)
      return internal_error("the migration was interrupted");
    TRY(check_not_undone());
    TRY(prepare(true));
    if (record_.phase == Phase::kWaiting) {
      const SitePlan plan = TRY(await_other_hosts());
      TRY(freeze(plan));
      TRY(switch_site());
    }
    return record_.phase == Phase::kVerifying ? verify() : Status();
  }

  Result<SitePlan> await_other_hosts() {
    SitePlan plan;
    TRY(wait_until(kTimeForOtherHosts, [&]() -> std::string {
      Result<SitePlan> planned = plan_site(record_);
      if (!planned) return planned.error().message;
      plan = std::move(*planned);
      if (plan.unprepared.empty()) return "";
      return "`skerry migrate from-k3s` has not prepared " + join(plan.unprepared, ", ") + " yet";
    }));
    for (const std::string& node : plan.absent_nodes)
      log_progress("Warning: node " + node +
                   " is not Ready and is left out. Run `skerry migrate from-k3s` on it later");
    record_.other_nodes.clear();
    for (const auto& [node, storage] : plan.conversion.nodes)
      if (node != record_.node) record_.other_nodes.push_back(node);
    return plan;
  }

  // The other servers close their ports when they see this phase, and open them when this one answers as k3s again.
  Status freeze(const SitePlan& plan) {
    const auto find_open_server = [&]() -> std::string {
      for (const std::string& address : plan.other_servers)
        if (!refuses_connections(address, record_.api_port()))
          return "the server " + address + " has not closed its API port";
      return "";
    };
    TRY(copy_k3s_files(record_));
    log_progress("Closing k3s's API and copying its objects");
    record_.phase = Phase::kFreezing;
    TRY(write_record(record_));
    TRY(close_api_port(record_.api_port()));
    TRY(publish_status(record_));
    TRY(wait_until(seconds(30), find_open_server));
    TRY(copy_cluster(record_, plan));
    const std::string reopened = find_open_server();
    return reopened.empty() ? enter(Phase::kSwitching) : internal_error(reopened);
  }

  // Skerry starts only when no pod runs on any of the nodes.
  Status switch_site() {
    TRY(stop_k3s(record_));
    TRY(give_notice(Answer::kSwitchNotice));
    TRY(stop_k3s_pods(record_));
    TRY(await_confirmations(timeout_ + seconds(30)));
    notice_.reset();
    log_progress("Starting Skerry");
    TRY(start_skerry(record_));
    return enter(Phase::kVerifying);
  }

  Status give_notice(Answer notice) {
    notice_.reset();
    if (!record_.other_nodes.empty()) notice_ = TRY(NoticeServer::start(record_, notice, clock_));
    return {};
  }

  Status await_confirmations(milliseconds timeout) {
    return wait_until(timeout, [&]() -> Result<std::string> {
      const auto missing = notice_ ? TRY(notice_->missing(record_.other_nodes)) : std::vector<std::string>();
      return missing.empty() ? "" : "the pods of " + join(missing, ", ") + " have not stopped";
    });
  }

  Status verify() {
    if (++record_.verifications > kMostVerifications)
      return internal_error("the host or the migration has restarted repeatedly before the workloads were healthy");
    TRY(write_record(record_));
    const std::string text = TRY(os::read_file(record_path(kExpectedHealthFile)));
    const Json expected = TRY(json::parse_json(text));
    std::optional<MonoTime> healthy_since;
    int64_t restarts = 0;
    TRY(wait_until(timeout_ + kHealthyFor, [&]() -> std::string {
      const auto config = load_kubeconfig(record_.kubeconfig());
      const HealthVerdict verdict =
          judge_health(expected, config ? read_resources(*config, health_resources()) : ClusterFacts{.error = "none"});
      if (!verdict.fault.empty() || std::exchange(restarts, verdict.restarts) != verdict.restarts)
        healthy_since.reset();
      if (!verdict.fault.empty()) return verdict.fault;
      if (!healthy_since) healthy_since = clock_.mono();
      if (const auto ready = connect_to(*config)->ask_text("/readyz"); !ready)
        return "Skerry's API is not ready: " + ready.error().message;
      if (clock_.mono() - *healthy_since < kHealthyFor)
        return "the workloads are ready, but have not stayed so for " + format_duration(kHealthyFor);
      const Status annotated = annotate_nodes(record_, Phase::kMigrated);
      return annotated ? "" : "the Nodes cannot be annotated: " + annotated.error().message;
    }));
    return enter(Phase::kMigrated);
  }

  Status follow() {
    TRY(check_not_undone());
    Result<ServerPoller> opened = ServerPoller::open(record_);
    // Only the first server's decision may end a completed migration.
    while (!opened && record_.phase == Phase::kMigrated && check_k3s_is_installed(record_)) {
      sleep_for(seconds(10));
      opened = ServerPoller::open(record_);
    }
    ServerPoller server = TRY(std::move(opened));
    TRY(prepare(record_.phase != Phase::kPreparing || server.poll() != Answer::kSkerry));
    if (record_.phase < Phase::kSwitching) TRY(await_first_server(server));
    if (record_.phase == Phase::kSwitching) TRY(switch_host(server));
    return watch_first_server(server);
  }

  Status await_first_server(ServerPoller& server) {
    if (record_.phase == Phase::kFreezing) TRY(close_api_port(record_.api_port()));
    TRY(wait_until(kTimeForOtherHosts, [&]() -> Result<std::string> {
      const Answer answer = server.poll();
      if (answer == Answer::kSwitchNotice || answer == Answer::kSkerry) return "";
      if (answer == Answer::kRollbackNotice || (answer == Answer::kK3s && record_.phase == Phase::kFreezing))
        return internal_error("the first server has rolled back");
      if (record_.role == Role::kServer && record_.phase == Phase::kWaiting &&
          json::str(read_host_status(record_, record_.first_server).value_or(Json()), "phase") ==
              phase_name(Phase::kFreezing)) {
        TRY(enter(Phase::kFreezing));
        TRY(close_api_port(record_.api_port()));
      }
      return "the first server has not begun the switch. It needs `skerry migrate from-k3s` on all hosts";
    }));
    return enter(Phase::kSwitching);
  }

  Status switch_host(ServerPoller& server) {
    if (!has_skerry_unit(record_)) {
      TRY(stop_k3s(record_));
      TRY(copy_k3s_files(record_));
      TRY(stop_k3s_pods(record_));
      TRY(wait_until(3 * timeout_ + seconds(60), [&]() -> Result<std::string> {
        const Answer answer = server.poll();
        if (answer == Answer::kK3s || answer == Answer::kRollbackNotice)
          return internal_error("the first server has rolled back");
        if (answer == Answer::kSwitchNotice) (void)server.report("");
        return answer == Answer::kSkerry ? "" : "the first server does not run Skerry";
      }));
    }
    log_progress("Starting Skerry");
    TRY(start_skerry(record_));
    return enter(Phase::kVerifying);
  }

  // It returns without an error only when the site can no longer roll back.
  Status watch_first_server(ServerPoller& server) {
    std::optional<MonoTime> due = clock_.mono() + 2 * timeout_ + seconds(60);
    for (int answers_of_k3s = 0;; sleep_for(seconds(record_.phase == Phase::kVerifying ? 1 : 3))) {
      const Answer answer = server.poll();
      answers_of_k3s = answer == Answer::kK3s ? answers_of_k3s + 1 : 0;
      if (answer == Answer::kRollbackNotice || answers_of_k3s == 2)
        return Error(Reason::kConflict, "the first server has rolled back");
      const std::string phase = answer == Answer::kSkerry ? site_phase(record_) : "";
      const bool is_finished = phase == phase_name(Phase::kFinished);
      if (record_.phase == Phase::kVerifying && (is_finished || phase == phase_name(Phase::kMigrated)))
        (void)enter(Phase::kMigrated);
      if (is_finished) return {};
      if (record_.phase == Phase::kMigrated || !due || clock_.mono() < *due) continue;
      log_progress(kRetryPrefix + std::string("this node is not Ready under Skerry yet. See `journalctl -u ") +
                   record_.service() + "`");
      due.reset();
    }
  }

  // k3s is about to start this node's pods elsewhere.
  Status leave_site() {
    TRY(systemctl({"disable", record_.service()}));
    TRY(stop_skerry_());
    log_progress("Skerry and its pods are stopped, and this host has no k3s. The volumes are kept");
    confirm_rollback(true);
    return {};
  }

  Status roll_back() {
    log_progress("Rolling back: " + record_.message);
    const bool has_switched = is_k3s_blocked();
    // No host runs Skerry's pods unless the first server has started Skerry.
    const milliseconds patience = record_.verifications > 0 || has_skerry_unit(record_) ? timeout_ : seconds(5);
    notice_.reset();
    TRY(undo_switch(record_, stop_skerry_));
    if (leads() && has_switched) {
      Status confirmed = give_notice(Answer::kRollbackNotice);
      if (confirmed) confirmed = await_confirmations(patience);
      if (!confirmed) log_progress("Warning: " + confirmed.error().message + ". A host rolls back when it reaches k3s");
      if (give_notice(Answer::kK3s) && notice_) sleep_for(seconds(3));
      notice_.reset();
    }
    if (!leads()) confirm_rollback(has_switched);
    TRY(resume_k3s(record_));
    TRY(await_k3s());
    return enter(Phase::kRolledBack);
  }

  // k3s must not start pods while other hosts still run them under Skerry.
  void confirm_rollback(bool has_switched) {
    Result<ServerPoller> server = ServerPoller::open(record_);
    if (!server) return;
    (void)wait_until(2 * timeout_, [&]() -> std::string {
      const Answer answer = server->poll();
      if (answer == Answer::kNone) return has_switched ? "the first server does not answer" : "";
      if (answer != Answer::kSwitchNotice && answer != Answer::kRollbackNotice) return "";
      (void)server->report(answer == Answer::kSwitchNotice ? record_.message : "");
      return "the other hosts are rolling back";
    });
  }

  Status await_k3s() {
    Status runs = wait_until(std::max<milliseconds>(timeout_, seconds(120)), [&]() -> std::string {
      if (record_.role != Role::kAgent) {
        const auto config = load_kubeconfig(record_.k3s_kubeconfig);
        if (!config || !read_resources(*config, {api::kNodes}).is_complete(api::kNodes))
          return "k3s's API does not answer";
      }
      // An agent starts nothing without a server of k3s.
      const bool expects_node =
          !record_.node.empty() && (record_.role != Role::kAgent || server_answer() == Answer::kK3s);
      return !expects_node || is_containerd_running() ? "" : "k3s has not started its containerd";
    });
    if (!runs) runs.error().message += ". See `journalctl -u " + record_.k3s_service + "`";
    return runs;
  }

  Answer server_answer() const {
    Result<ServerPoller> server = ServerPoller::open(record_);
    return server ? server->poll() : Answer::kNone;
  }

  Status finish() {
    if (leads()) TRY(annotate_nodes(record_, Phase::kFinished));
    log_progress("Removing k3s");
    TRY(remove_k3s_programs(record_));
    TRY(remove_k3s_data(record_));
    record_.environment.clear();
    for (const char* file : {"imported.json", kExpectedHealthFile}) TRY(os::remove_file(record_path(file)));
    return enter(Phase::kFinished);
  }

  Record record_;
  const std::function<Status()>& stop_skerry_;
  const seconds timeout_;
  const SystemClock clock_;
  std::unique_ptr<NoticeServer> notice_;
};

}  // namespace

Status continue_migration(Record record, const std::function<Status()>& stop_skerry) {
  return Takeover(std::move(record), stop_skerry).run();
}

std::string site_phase(const Record& record) {
  Json node;
  if (const auto config = own_credentials(record))
    node = connect_to(*config)->ask("GET", "/api/v1/nodes/" + record.node).value_or(Json());
  const bool has_joined = !json::str(node, {"status", "nodeInfo", "containerRuntimeVersion"}).empty();
  if (!has_joined || !api::condition_is_true(node, "Ready")) return "";
  return json::str(node, {"metadata", "annotations", kMigrationAnnotation});
}

}  // namespace skerry::migrate
