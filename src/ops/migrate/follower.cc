#include "ops/migrate/follower.h"

#include "kube/api/pod.h"
#include "lib/base/thread.h"
#include "node/join/join.h"
#include "ops/migrate/fence.h"
#include "ops/migrate/host_files.h"
#include "ops/migrate/k3s_cleanup.h"
#include "ops/migrate/k3s_runtime.h"
#include "ops/migrate/notice.h"
#include "ops/migrate/progress.h"
#include "ops/migrate/read_cluster.h"
#include "ops/migrate/site_copy.h"
#include "ops/migrate/units.h"

namespace skerry::migrate {
namespace {

constexpr char kSiteHasRolledBack[] = "the first server has rolled back";
constexpr char kWithoutFirstServer[] =
    "If the first server is off and cannot be started, run `skerry migrate rollback --force` on all other hosts";

bool means_rollback(Answer answer) { return answer == Answer::kK3s || answer == Answer::kRollbackNotice; }

// False while one of them runs Skerry with a majority.
bool have_peers_left(const Record& record) { return ask_servers(record, record.peer_urls) == Answer::kK3s; }

// k3s's list can have a server that was left out of the migration, and that may boot its old k3s at any time. A load
// balancer may then lead to it.
std::vector<std::string> urls_that_agent_trusts(const Record& record) {
  std::vector<std::string> urls = record.peer_urls.empty() ? record.server_urls : record.peer_urls;
  if (urls.size() > 1) std::erase(urls, record.balancer_url);
  return urls;
}

// Where a k3s that this host does not follow would otherwise go unreported.
std::vector<std::string> urls_to_search(const Record& record, Answer answer) {
  if (answer != Answer::kSkerry) return record.role == Role::kAgent ? record.server_urls : record.peer_urls;
  // The first server watches those that have migrated.
  std::vector<std::string> urls = record.role == Role::kAgent ? record.server_urls : std::vector<std::string>();
  std::erase_if(urls, [&](const std::string& url) { return std::ranges::count(record.peer_urls, url) > 0; });
  return urls;
}

// Without the first server, a user may have forced another one back to k3s, which then runs all pods. Before the
// migration is verified, the lease covers that.
Answer heed_peers(const Record& record, Answer of_first_server) {
  if (record.role == Role::kAgent)
    return of_first_server == Answer::kK3s ? ask_servers(record, urls_that_agent_trusts(record)) : of_first_server;
  if (record.phase != Phase::kMigrated || of_first_server >= Answer::kK3s) return of_first_server;
  return have_peers_left(record) ? Answer::kK3s : of_first_server;
}

// Only servers that have migrated count, because one that was left out may boot its old k3s at any time.
// False if the Nodes cannot be read.
bool note_peers(Record& record) {
  if (record.role != Role::kServer) return true;
  const auto config = load_kubeconfig(record.kubeconfig());
  if (!config) return false;
  const ClusterFacts cluster = read_resources(*config, {api::kNodes});
  record.peer_urls.clear();
  for (const SiteNode& node : site_nodes(cluster))
    if (node.is_server && node.has_migrated && node.name != record.node && node.name != record.first_server)
      record.peer_urls.push_back(record.api_url(node.address));
  return cluster.is_complete(api::kNodes);
}

// An agent may not list the Nodes.
void note_answering_servers(Record& record, const ServerPoller& server) {
  if (record.role != Role::kAgent) return;
  const size_t known = record.peer_urls.size();
  for (const std::string& url : server.migrated_urls())
    if (std::ranges::count(record.peer_urls, url) == 0) record.peer_urls.push_back(url);
  if (record.peer_urls.size() > known) (void)write_record(record);
}

Answer poll_site(Record& record, ServerPoller& server) {
  const Answer answer = server.poll();
  note_answering_servers(record, server);
  return heed_peers(record, answer);
}

Result<kubeconfig::RestConfig> own_credentials(const Record& record) {
  if (record.role != Role::kAgent) return load_kubeconfig(record.kubeconfig());
  return kubeconfig::RestConfig{
      .server = json::str(record.settings, "server"),
      .tls = app::client_tls(TRY(app::kept_identity(record.layout().agent_dir() + "/identity.json")))};
}

Status await_switch(Record& record, ServerPoller& server) {
  if (record.phase == Phase::kFreezing) TRY(close_api_port(record.api_port()));
  TRY(wait_until(kTimeForOtherHosts, [&]() -> Result<std::string> {
    const Answer answer = server.poll();
    note_answering_servers(record, server);
    if (answer == Answer::kRollbackNotice || (answer == Answer::kK3s && record.phase == Phase::kFreezing))
      return internal_error(kSiteHasRolledBack);
    if (answer >= Answer::kSkerry) return "";
    if (record.role == Role::kServer && record.phase == Phase::kWaiting &&
        json::str(read_host_status(record, record.first_server).value_or(Json()), "phase") ==
            phase_name(Phase::kFreezing)) {
      TRY(enter_phase(record, Phase::kFreezing));
      TRY(close_api_port(record.api_port()));
    }
    return "the first server has not begun the switch. It needs `skerry migrate from-k3s` on all hosts";
  }));
  return enter_phase(record, Phase::kSwitching);
}

// Confirms the notice `done` until the first server has gone further. Only that one knows whether k3s may return.
Status confirm_step(Record& record, ServerPoller& server, Answer done) {
  return wait_for_host(seconds(3 * record.timeout_s), kWithoutFirstServer, [&]() -> Result<std::string> {
    const Answer answer = poll_site(record, server);
    if (means_rollback(answer)) return internal_error(kSiteHasRolledBack);
    if (is_skerry(answer) || answer > done) return "";
    if (answer == done) (void)server.report("");
    return "the first server does not run Skerry";
  });
}

Status switch_host(Record& record, ServerPoller& server) {
  if (!has_skerry_unit(record)) {
    TRY(stop_k3s(record));
    TRY(copy_k3s_files(record));
    TRY(release_network_volumes(record));
    TRY(confirm_step(record, server, Answer::kUnmountNotice));
    TRY(stop_k3s_pods(record));
    TRY(confirm_step(record, server, Answer::kSwitchNotice));
  }
  log_progress("Starting Skerry");
  TRY(start_skerry(record));
  return enter_phase(record, Phase::kVerifying);
}

bool fence_own_pods(const StopSkerry& stop_skerry) {
  log_progress("No server answers. The pods stop until one does, because k3s may start them elsewhere");
  if (const Status stopped = stop_skerry(); !stopped) log_progress("Warning: " + stopped.error().message);
  return !has_skerry_pod_processes();
}

Status watch_site(Record& record, ServerPoller& server, const StopSkerry& stop_skerry) {
  const SystemClock clock;
  std::optional<MonoTime> due = clock.mono() + seconds(2 * record.timeout_s + 60);
  MonoTime lease_end = clock.mono();  // A restart of this service must not extend it.
  bool is_fenced = false, may_be_stopped = record.phase == Phase::kVerifying;
  StrayK3s stray;
  for (int answers_of_k3s = 0;; sleep_for(seconds(record.phase == Phase::kVerifying ? 1 : 3))) {
    const Answer answer = poll_site(record, server);
    answers_of_k3s = answer == Answer::kK3s ? answers_of_k3s + 1 : 0;
    if (answer == Answer::kRollbackNotice || answers_of_k3s == 2) return Error(Reason::kConflict, kSiteHasRolledBack);
    if (is_skerry(answer)) {
      lease_end = clock.mono() + kLease;
      is_fenced = false;
      may_be_stopped = may_be_stopped && !systemctl({"start", "--no-block", record.service()});
    }
    const std::string phase = answer == Answer::kSkerry ? site_phase(record) : "";
    const bool is_finished = phase == phase_name(Phase::kFinished);
    if (record.phase == Phase::kVerifying && (is_finished || phase == phase_name(Phase::kMigrated))) {
      if (!note_peers(record)) continue;
      (void)enter_phase(record, Phase::kMigrated);
    }
    if (is_finished) return clear_failure(), Status();
    if (record.phase == Phase::kMigrated) {
      if (answers_of_k3s == 0) stray.report(find_k3s(record, urls_to_search(record, answer)));
      continue;
    }
    if (!is_skerry(answer) && !is_fenced && clock.mono() >= lease_end) {
      may_be_stopped = true;
      is_fenced = fence_own_pods(stop_skerry);
    }
    if (!due || clock.mono() < *due) continue;
    report_failure(!is_skerry(answer) ? std::string("no server answers. ") + kWithoutFirstServer
                                      : "the migration is not verified yet. See `skerry migrate status` on the "
                                        "first server, and `journalctl -u " +
                                            record.service() + "` here");
    due.reset();
  }
}

}  // namespace

Status follow_first_server(Record& record, const StopSkerry& stop_skerry) {
  Result<ServerPoller> opened = ServerPoller::open(record, record.server_urls);
  // Only the first server's decision may end a completed migration.
  while (!opened && record.phase == Phase::kMigrated && check_k3s_is_installed(record)) {
    sleep_for(seconds(10));
    opened = ServerPoller::open(record, record.server_urls);
  }
  ServerPoller server = TRY(std::move(opened));
  TRY(prepare_host(record, record.phase != Phase::kPreparing || !is_skerry(server.poll())));
  if (record.phase < Phase::kSwitching) TRY(await_switch(record, server));
  if (record.phase == Phase::kSwitching) TRY(switch_host(record, server));
  return watch_site(record, server, stop_skerry);
}

void follow_rollback(const Record& record) {
  Result<ServerPoller> server = ServerPoller::open(record, record.server_urls);
  if (!server) return;
  // Servers that start k3s could form a quorum without the first one, which may still wait for a node.
  const bool awaits_first_server = is_k3s_blocked() && !record.is_rollback_requested;
  (void)wait_for_host(seconds(record.timeout_s) + kTimeToSelfFence, kWithoutFirstServer, [&]() -> std::string {
    const Answer answer = server->poll();
    if (answer == Answer::kNone)
      return awaits_first_server && !have_peers_left(record) ? "the first server does not answer" : "";
    // A first server that returns during a forced rollback has no majority, and rolls back when it sees k3s.
    const bool holds_site = answer == Answer::kSkerry || (answer == Answer::kCutOff && !record.is_rollback_requested);
    if (holds_site && record.role == Role::kServer && is_k3s_blocked()) return "the first server runs Skerry";
    if (answer < Answer::kUnmountNotice) return "";
    (void)server->report(answer == Answer::kRollbackNotice ? "" : record.message);
    return "the other hosts are rolling back";
  });
}

std::string reason_to_hold_skerry(const Record& record) {
  if (record.phase > Phase::kRolledBack) return "";
  if (record.phase != Phase::kVerifying && record.phase != Phase::kMigrated)
    return std::string("the migration is in the phase ") + phase_name(record.phase);
  const Answer answer = heed_peers(record, ask_servers(record));
  if (means_rollback(answer)) return "a server has rolled back";
  const bool needs_lease = record.phase == Phase::kVerifying && record.role != Role::kFirstServer;
  return needs_lease && !is_skerry(answer) ? "no server answers as Skerry" : "";
}

std::string site_phase(const Record& record) {
  Json node;
  if (const auto config = own_credentials(record))
    node = connect_to(*config)->ask("GET", "/api/v1/nodes/" + record.node).value_or(Json());
  if (!has_joined(node) || !api::condition_is_true(node, "Ready")) return "";
  return json::str(node, {"metadata", "annotations", kMigrationAnnotation});
}

}  // namespace skerry::migrate
