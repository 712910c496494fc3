#include "ops/status/assess.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"
#include "ops/status/print.h"

namespace skerry::status {
namespace {

using std::chrono::days;

Json yaml(const std::string& text) {
  auto parsed = json::parse_yaml(text);
  REQUIRE_MESSAGE(parsed.has_value(), text);
  return *parsed;
}

Json object_with(const std::string& fields) { return yaml("[{metadata: {name: x, namespace: ns}, " + fields + "}]"); }
Error timed_out() { return {Reason::kTimeout, "timed out"}; }

Facts healthy_server() {
  Facts f;
  f.now = *parse_rfc3339("2030-01-01T12:00:00Z");
  f.name = "a";
  f.role = Role::kServer;
  f.has_node = true;
  f.process = Process::kRunning;
  f.commands.start = "systemctl start skerry";
  f.responds = f.api_ready = Status();
  f.disk = DiskInfo{1000, 500, 1000, 500};
  f.nodes = yaml("[{metadata: {name: a}, status: {conditions: [{type: Ready, status: 'True'}]}}]");
  f.pods = f.local_pods = f.sources = f.applications = f.sites = f.fleets = Json::array();
  f.deployments = f.services = f.claims = f.backup_schedules = f.restore_states = f.jobs = f.cron_jobs = Json::array();
  f.kube_system = Json::object();
  f.datastore = Json::object();
  f.api_endpoints = f.upgrade_plans = f.site_status = Error(Reason::kNotFound, "");
  return f;
}

Facts& as_agent(Facts& f) {
  f.role = Role::kAgent;
  f.joined = true;
  f.server_url = "https://s:6443";
  f.server_probe = Status();
  f.node_uplink = Json("");
  return f;
}

Facts& as_site(Facts& f, const std::string& data = "link: connected") {
  f.hub_url = "https://h";
  f.site_status =
      yaml("{metadata: {managedFields: [{time: '2030-01-01T11:30:00Z'}]}, data: {hub: 'https://h', link: connected}}");
  f.live_site = yaml("{running: true, hub: 'https://h', " + data + "}");
  return f;
}

Facts& as_hub(Facts& f) {
  f.role = Role::kHub;
  return f;
}

Facts& as_member(Facts& f, const std::string& state_of_b, const std::string& state_of_c) {
  f.is_member = true;
  f.members =
      yaml("members: [{state: self}, {name: b, state: " + state_of_b + "}, {name: c, state: " + state_of_c + "}]");
  return f;
}

void degrade_host(Facts& f, const std::string& message) {
  f.nodes->at(0)["status"]["conditions"].push_back(
      yaml("{type: HostDegraded, status: 'True', message: '" + message + "'}"));
}

// One character for each section: - not applicable, + OK, ? unknown, ! problem.
std::string states_of(const Report& report) {
  std::string out;
  for (const Section* section : {&report.machine, &report.cluster, &report.uplink, &report.gitops}) {
    out += "-+?!"[static_cast<size_t>(section->state)];
    for (const Finding& finding : section->findings) CHECK_FALSE(finding.command.empty());
  }
  return out;
}

void expect(const Facts& facts, const std::string& states, const std::string& text) {
  const Report report = assess(facts);
  const std::string output = json::dump(to_json(report));
  INFO(text, " in ", output);
  CHECK(states_of(report) == states);
  CHECK(report.healthy() == (states.find_first_of("?!") == std::string::npos));
  CHECK(output.find(text) != std::string::npos);
}

TEST_CASE("status: each fault shows in its section, with its cause") {
  const struct {
    const char *states, *text;
    void (*change)(Facts&);
  } cases[] = {
      {"++--", "1/1 nodes ready", [](Facts&) {}},
      {"????", "sudo skerry status", [](Facts& f) { f = Facts(); }},
      {"!???", "NotInstalled", [](Facts& f) { f.process = Process::kNotInstalled; }},
      {"!???", "systemctl start skerry", [](Facts& f) { f.process = Process::kStopped; }},
      {"!+--", "Starting", [](Facts& f) { f.process = Process::kStarting; }},
      {"!???", "does not respond: timed out", [](Facts& f) { f.responds = timed_out(); }},
      {"!!??", "cannot start: port in use", [](Facts& f) { f.server_start_error = "port in use"; }},
      {"!+--", "config.yaml:3", [](Facts& f) { f.config_errors = {"config.yaml:3"}; }},
      {"++--", "disk free", [](Facts& f) { f.disk->available = 100; }},
      {"!+--", "LowDiskSpace", [](Facts& f) { f.disk->available = 99; }},
      {"++--", "20 GiB",
       [](Facts& f) {
         f.disk = DiskInfo{1ULL << 40, 20ULL << 30, 0, 0};
       }},
      {"!+--", "LowInodes", [](Facts& f) { f.disk->inodes_free = 1; }},
      {"!+--", "LowMemory", [](Facts& f) { f.memory_bytes = 1000; }},
      {"++--", "running",
       [](Facts& f) {
         f.certificates.push_back({"c", f.now + days(31), days(30)});
       }},
      {"!+--", "expires in 20d",
       [](Facts& f) {
         f.certificates.push_back({"c", f.now + days(20), days(30)});
       }},
      {"!+--", "expired 9d ago",
       [](Facts& f) {
         f.certificates.push_back({"c", f.now - days(9), days(30)});
       }},
      {"!+--", "skerry upgrade v2",
       [](Facts& f) {
         f.failed_upgrade = {"v2", "exited", f.now};
       }},
      {"++--", "running",
       [](Facts& f) {
         f.failed_upgrade = {"v2", "exited", f.now - days(8)};
       }},
      {"!+--", "reports DiskPressure",
       [](Facts& f) {
         f.nodes->at(0)["status"]["conditions"].push_back(yaml("{type: DiskPressure, status: 'True'}"));
       }},
      {"++--", "optional features: no eBPF", [](Facts& f) { degrade_host(f, "no eBPF"); }},
      {"!+--", "PodNetworkFault", [](Facts& f) { degrade_host(f, "no eBPF; pod network: no tunnel"); }},
      {"!+--", "HostDegraded", [](Facts& f) { degrade_host(f, "no eBPF; pod network: no tunnel"); }},
      {"!?!-", "test fails: dropped",
       [](Facts& f) {
         as_agent(f).server_probe = timed_out();
         f.nodes = not_checked();
         f.data_path_fault = "dropped";
       }},
      {"!???", "not running: wrong token",
       [](Facts& f) {
         f.process = Process::kStopped;
         f.exit_error = "wrong token";
       }},
      {"!+--", "ClockBehind", [](Facts& f) { f.build_time = f.now + days(2); }},
      {"+!--", "cannot scale: quota",
       [](Facts& f) {
         f.deployments = object_with("status: {conditions: [{type: ReplicaFailure, status: 'True', message: quota}]}");
       }},
      {"+!--", "no external IP",
       [](Facts& f) {
         f.services = object_with("status: {conditions: [{type: skerry.io/LoadBalancer, status: 'False'}]}");
       }},
      {"+!--", "NodeNotRegistered", [](Facts& f) { f.nodes->clear(); }},
      {"+?--", "pods not checked", [](Facts& f) { f.pods = timed_out(); }},
      {"+!--", "UpgradeStopped", [](Facts& f) { f.upgrade_plans = object_with("status: {state: Stopped}"); }},
      {"+!--", "describe backupschedule -n ns x",
       [](Facts& f) { f.backup_schedules = object_with("status: {stale: true}"); }},
      {"+?--", "volumes not checked", [](Facts& f) { f.claims = timed_out(); }},
      {"+?--", "Jobs not checked", [](Facts& f) { f.jobs = timed_out(); }},
      {"+!--", "describe cronjob -n ns x",
       [](Facts& f) { f.cron_jobs = object_with("status: {lastScheduleTime: '2030-01-01T11:00:00Z'}"); }},
      {"+?--", "datastore does not respond", [](Facts& f) { f.datastore = yaml("seconds: 1"); }},
      {"+!--", "datastore fails: I/O error", [](Facts& f) { f.datastore = yaml("{seconds: 10, error: I/O error}"); }},
      {"+++?", "SiteHealthUnknown", [](Facts& f) { as_hub(f).sites = object_with("status: {state: Unknown}"); }},
      {"+++!", "cannot roll out", [](Facts& f) { as_hub(f).fleets = object_with("status: {state: Failed}"); }},
      {"+!??", "ServerNotReady", [](Facts& f) { f.api_ready = timed_out(); }},
      {"++--", "3/3 members up", [](Facts& f) { as_member(f, "heard", "heard"); }},
      {"+!--", "Member c", [](Facts& f) { as_member(f, "heard", "silent"); }},
      {"+!??", "NoQuorum", [](Facts& f) { as_member(f, "silent", "silent").api_ready = timed_out(); }},
      {"+!--", "1/2 servers up",
       [](Facts& f) {
         f.api_endpoints = yaml(
             "{metadata: {annotations: {skerry.io/servers: 'https://[::1]:1,https://[::2]:1'}}, endpoints: "
             "[{addresses: ['::1']}]}");
       }},
      {"+---", "witness", [](Facts& f) { f.role = Role::kWitness; }},
      {"+++-", "connected to https://s:6443", [](Facts& f) { as_agent(f); }},
      {"+?!-", "offline: timed out", [](Facts& f) { as_agent(f).server_probe = timed_out(); }},
      {"+?!-", "NodeRejected", [](Facts& f) { as_agent(f).server_probe = Error(Reason::kUnauthorized, ""); }},
      {"++!-", "5m ago", [](Facts& f) { as_agent(f).node_uplink = Json("5m ago"); }},
      {"++!-", "skerry token create", [](Facts& f) { as_agent(f).joined = false; }},
      {"+++-", "connected to hub", [](Facts& f) { as_site(f); }},
      {"++!-", "down for 30m or more: refused", [](Facts& f) { as_site(f, "link: refused"); }},
      {"++!-", "HubNotConfigured", [](Facts& f) { as_site(f).live_site = yaml("running: false"); }},
      {"++!-", "another hub", [](Facts& f) { as_site(f).hub_url = "https://other"; }},
      {"++?-", "Cannot ask the leader", [](Facts& f) { as_site(f).live_site = timed_out(); }},
      {"+++!", "revision: full", [](Facts& f) { as_site(f, "link: connected, problem: full"); }},
      {"++!-", "offline for 60m",
       [](Facts& f) { as_hub(f).sites = object_with("status: {state: Offline, seen: '2030-01-01T11:00:00Z'}"); }},
      {"+++!", "SiteDegraded", [](Facts& f) { as_hub(f).sites = object_with("status: {state: Degraded}"); }},
      {"+++!", "RolloutFailed", [](Facts& f) { as_hub(f).fleets = object_with("status: {state: Stopped}"); }},
      {"+++!", "ObjectsNotDelivered",
       [](Facts& f) { as_hub(f).fleets = object_with("status: {state: Degraded, undelivered: [a]}"); }},
      {"+++?", "unknown state", [](Facts& f) { as_hub(f).fleets = object_with("status: {state: Unknown}"); }},
      {"++-?", "Sources not checked", [](Facts& f) { f.sources = timed_out(); }},
  };
  for (const auto& row : cases) {
    Facts facts = healthy_server();
    row.change(facts);
    expect(facts, row.states, row.text);
  }
}

struct ObjectCase {
  const char *states, *text, *fields;
};

TEST_CASE("status: a pod is a problem if it fails, or is not ready in time") {
  const ObjectCase cases[] = {
      {"++--", "1/1 pods", "status: {conditions: [{type: Ready, status: 'True'}]}"},
      {"++--", "0/0 pods", "status: {phase: Succeeded}"},
      {"++--", "0/0 pods", "status: {phase: Pending, reason: Standby}"},
      {"++--", "0/0 pods", "metadata: {ownerReferences: [{}]}, status: {phase: Failed}"},
      {"+!--", "has failed: evicted", "status: {phase: Failed, message: evicted}"},
      {"++--", "0/1 pods", "metadata: {creationTimestamp: '2030-01-01T11:59:00Z'}, status: {phase: Pending}"},
      {"+!--", "pending for 10m", "metadata: {creationTimestamp: '2030-01-01T11:50:00Z'}, status: {phase: Pending}"},
      {"+!--", "terminating for 10m", "metadata: {deletionTimestamp: '2030-01-01T11:50:00Z'}"},
      {"++--", "0/1 pods", "metadata: {annotations: {skerry.io/health: ignore}}, status: {phase: Running}"},
      {"+!--", "PodNotReady", "status: {phase: Running}"},
      {"+!--", "scheduled: no CPU",
       "status: {conditions: [{type: PodScheduled, reason: Unschedulable, message: no CPU}]}"},
      {"+!--", "(ImagePullFailed)", "status: {initContainerStatuses: [{state: {waiting: {reason: ErrImagePull}}}]}"},
      {"+!--", "-c 'a;b'", "status: {containerStatuses: [{name: a;b, state: {waiting: {reason: CrashLoopBackOff}}}]}"},
      {"+!--", "ran out of memory",
       "status: {conditions: [{type: Ready, status: 'True'}], containerStatuses: [{restartCount: 2, lastState: "
       "{terminated: {exitCode: 137, reason: OOMKilled}}, state: {running: {startedAt: '2030-01-01T11:59:59Z'}}}]}"},
  };
  for (const ObjectCase& row : cases) {
    Facts facts = healthy_server();
    facts.pods = yaml(std::string("[{") + row.fields + "}]");
    expect(facts, row.states, row.text);
  }
}

TEST_CASE("status: the pods of an unreachable node do not count as ready") {
  Facts facts = healthy_server();
  facts.nodes->push_back(yaml("{metadata: {name: b}, status: {conditions: [{type: Ready, status: Unknown}]}}"));
  facts.pods = object_with("spec: {nodeName: b}, status: {conditions: [{type: Ready, status: 'True'}]}");
  expect(facts, "+!--", "1/2 nodes ready, 0/1 pods ready");
}

TEST_CASE("status: an Application is ready only if its status is current, and its message shows no secrets") {
  const ObjectCase cases[] = {
      {"++-+", "1/1 Applications", "status: {conditions: [{type: Ready, status: 'True', reason: Synced}]}"},
      {"++-?", "Reconciling",
       "status: {observedGeneration: 1, conditions: [{type: Ready, status: 'True', reason: Synced}]}"},
      {"++-!", "is degraded",
       "status: {health: Degraded, conditions: [{type: Ready, status: 'True', reason: Synced}]}"},
      {"++-?", "NotChecked", "status: {health: Unknown, conditions: [{type: Ready, status: 'True', reason: Synced}]}"},
      {"++-?", "NotChecked", "status: {health: Unknown, conditions: [{type: Ready, reason: Unhealthy}]}"},
      {"++-+", "(1 suspended)", "spec: {suspend: true}"},
      {"++-!", "skerry gitops diff ns/x", "status: {conditions: [{type: Ready, reason: PruneHeld}]}"},
      {"++-!", "(RenderFailed): [hidden] at https://[hidden]:[hidden]@git",
       "status: {conditions: [{type: Ready, reason: RenderFailed, message: 'opensesame at https://me:pw@git'}]}"},
  };
  for (const ObjectCase& row : cases) {
    Facts facts = healthy_server();
    facts.secrets = {"opensesame"};
    facts.applications = object_with(row.fields);
    expect(facts, row.states, row.text);
  }
}

}  // namespace
}  // namespace skerry::status
