#include <doctest/doctest.h>

#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/site/causes.h"
#include "delivery/fleet/site/crash_logs.h"
#include "delivery/fleet/site/decisions.h"
#include "delivery/fleet/site/pull_retries.h"
#include "delivery/fleet/site/report_pacer.h"
#include "lib/json/yaml.h"

namespace skerry::fleet::health_test {

using namespace std::chrono_literals;

Json yaml(const std::string& text) { return json::parse_yaml(text).value(); }
Json object(const std::string& fields) { return yaml("{metadata: {namespace: shop, name: x}, " + fields + "}"); }
std::string reason_of(const std::optional<Cause>& cause) { return cause ? cause->reason : ""; }
WallTime noon() { return *parse_rfc3339("2030-01-01T12:00:00Z"); }

TEST_CASE("causes: a pod may take a while to start, but not to crash") {
  const Json unready =
      object("status: {conditions: [{type: Ready, status: 'False', lastTransitionTime: '2030-01-01T12:00:00Z'}]}");
  CHECK((judge_pod(unready, noon() + 1min).recheck == noon() + 5min));
  CHECK(reason_of(judge_pod(unready, noon() + 1min).cause).empty());
  CHECK(reason_of(judge_pod(unready, noon() + 5min).cause) == "PodNotReady");

  const PodVerdict between_crashes = judge_pod(
      object(
          "status: {conditions: [{type: Ready, status: 'True'}], containerStatuses: [{name: c, restartCount: 2, state: "
          "{running: {startedAt: '2030-01-01T12:00:00Z'}}, lastState: {terminated: {exitCode: 7}}}]}"),
      noon());
  CHECK(!between_crashes.is_ready);
  CHECK(between_crashes.cause.value().message == "Pod shop/x: container c exited with code 7");

  Json evicted = object("status: {phase: Failed, message: evicted}");
  CHECK(reason_of(judge_pod(evicted, noon()).cause) == "PodFailed");
  evicted["metadata"]["ownerReferences"] = yaml("[{kind: ReplicaSet}]");
  CHECK(reason_of(judge_pod(evicted, noon()).cause).empty());
}

TEST_CASE("causes: nodes and servers") {
  const auto of_node = [](const std::string& conditions, WallTime now) {
    std::optional<WallTime> recheck;
    return reason_of(node_cause(object("status: {conditions: [" + conditions + "]}"), now, recheck));
  };
  const std::string starting = "{type: Ready, status: 'False', lastTransitionTime: '2030-01-01T12:00:00Z'}";
  CHECK(of_node(starting, noon()).empty());
  CHECK(of_node(starting, noon() + 1min) == "NodeNotReady");
  CHECK(of_node("{type: Ready, status: Unknown}", noon()) == "NodeNotReady");
  CHECK(of_node("{type: Ready, status: 'True'}, {type: DiskPressure, status: 'True'}", noon()) == "NodePressure");

  const Causes down =
      server_causes(yaml("{metadata: {annotations: {skerry.io/servers: 'https://[::1]:6443,https://[::2]:6443'}}, "
                         "endpoints: [{addresses: ['::1']}]}"),
                    {object("status: {addresses: [{address: '::2'}]}")});
  REQUIRE(down.size() == 1);
  CHECK(down[0].message.starts_with("Server x is down"));
}

TEST_CASE("causes: backups, upgrades and certificates") {
  CHECK(reason_of(backup_cause(object("status: {state: Retrying, message: no bucket}"))).empty());
  CHECK(reason_of(backup_cause(object("status: {state: Retrying, stale: true}"))) == "BackupStale");
  CHECK(reason_of(backup_cause(object("status: {state: RestoreRequired}"))) == "BackupFailed");

  const auto of_plan = [](const std::string& state) {
    return reason_of(
        upgrade_cause(object("apiVersion: skerry.io/v1, kind: UpgradePlan, status: {state: " + state + "}")));
  };
  CHECK(of_plan("Complete").empty());
  CHECK(of_plan("Waiting") == "UpgradeInProgress");
  CHECK(of_plan("Stopped") == "UpgradeStopped");

  const auto of_certificate = [](int lifetime_days, int days_left) {
    const WallTime end = noon() + std::chrono::days(days_left);
    return reason_of(certificate_cause({"c", end - std::chrono::days(lifetime_days), end}, noon()));
  };
  CHECK(of_certificate(365, 31).empty());
  CHECK(of_certificate(365, 29) == "CertificateExpiring");
  CHECK(of_certificate(90, 29).empty());
  CHECK(of_certificate(90, -1) == "CertificateExpired");
}

TEST_CASE("causes: a synchronous volume is a warning unless its missing copy is catching up") {
  const auto cause_with = [](const std::string& conditions) {
    return claim_cause(object("status: {conditions: [{type: Replicated, message: b Offline}" + conditions + "]}"));
  };
  CHECK(!cause_with(""));
  CHECK(cause_with(", {type: Degraded, status: 'True', reason: Syncing}").value().severity == Severity::kInfo);
  const std::string degraded = ", {type: Degraded, status: 'True', reason: CopyNotInSync}";
  CHECK(reason_of(cause_with(degraded)) == "VolumeDegraded");
  CHECK(cause_with(degraded).value().severity == Severity::kWarning);
  const Cause last = cause_with(degraded + ", {type: LastCopy, status: 'True'}").value();
  CHECK(last.reason == "VolumeLastCopy");
  CHECK(last.message.ends_with("b Offline"));
}

TEST_CASE("causes: what explains other faults comes first") {
  Causes causes{{Severity::kInfo, "ApplicationProgressing"},
                {Severity::kWarning, "BackupStale"},
                {Severity::kCritical, "ApplicationFailed"},
                {Severity::kCritical, "CrashLoop"},
                {Severity::kCritical, "ServerDown"}};
  sort_worst_first(causes);
  std::string order;
  for (const Cause& cause : causes) order += cause.reason + " ";
  CHECK(order == "ServerDown CrashLoop ApplicationFailed BackupStale ApplicationProgressing ");
}

TEST_CASE("site: a node that is down excuses missing pods, but not a crash or a rejected object") {
  const auto degraded = [](const char* cause, bool is_about_health) {
    return InstalledApplication{.state = kSiteDegraded, .cause = cause, .is_about_health = is_about_health};
  };
  CHECK(may_be_due_to_node({degraded("", true), degraded("Unschedulable", true)}));
  CHECK(!may_be_due_to_node({degraded("", true), degraded("CrashLoop", true)}));
  CHECK(!may_be_due_to_node({degraded("", false)}));
  CHECK(!may_be_due_to_node({}));
}

TEST_CASE("site: the Secrets of a pod are found wherever it uses them") {
  const Json pod = yaml(
      "spec: {initContainers: [{envFrom: [{secretRef: {name: a}}]}], containers: [{env: [{value: v}, {valueFrom: "
      "{secretKeyRef: {name: b}}}]}], volumes: [{secret: {secretName: c}}, {projected: {sources: [{secret: {name: "
      "d}}]}}]}");
  CHECK(secrets_used_by(pod) == std::vector<std::string>{"a", "b", "c", "d"});
}

TEST_CASE("report: the largest one fits into 8 kB with its worst cause, and bounding it again changes nothing") {
  const std::string text(1000, '"');
  Json item, said;
  for (const char* key : {"name", "namespace", "state", "message", "reason", "kind", "version"}) item[key] = text;
  item["log"] = std::vector<std::string>(20, text);
  for (const char* key : {"tree", "revision", "version", "held", "waiting", "problem"}) said[key] = text;
  const std::vector<Json> items(50, item);
  for (const char* list : {"causes", "nodes", "troubles", "backups", "certificates"}) said[list] = items;
  said["applications"]["others"] = items;
  for (char first = 'a'; first < 'z'; ++first) said["versions"][first + text] = 1;

  const Json report = bounded_report(said);
  CHECK(json::dump(report).size() <= kMaxReportBytes);
  CHECK(json::list_of(report, "causes").size() + json::integer(report, "moreCauses") == 50);
  CHECK(json::list_of(report, "causes").at(0).at("log").size() == kReportedLogLines);
  CHECK(json::dump(bounded_report(report)) == json::dump(report));
}

TEST_CASE("report pacer: a new fault is urgent, its details are not, and flapping is slowed down") {
  const auto report = [](const std::string& health, const std::string& cause = "") {
    return yaml("{tree: t, health: " + health + ", causes: [" + cause + "]}");
  };
  ReportPacer pacer(50s);
  MonoTime now = MonoTime() + 1h;
  pacer.sent(report("Healthy"), now);
  CHECK((pacer.due(report("Healthy", "{severity: Info}"), now) == now + 300s));
  CHECK((pacer.due(report("Healthy", "{reason: CrashLoop}"), now) == now));
  pacer.sent(report("Healthy", "{reason: CrashLoop, message: one}"), now);
  CHECK((pacer.due(report("Healthy", "{reason: CrashLoop, message: two}"), now) == now + 300s));

  int sent = 0;
  for (int second = 0; second < 1000; ++second, now += 1s) {
    const Json flapping = report(second % 2 == 0 ? "Healthy" : "Progressing");
    if (pacer.due(flapping, now) > now) continue;
    pacer.sent(flapping, now);
    ++sent;
  }
  CHECK(sent <= ReportPacer::kBurst + 1000 / 50);
  CHECK((pacer.due(yaml("{tree: new}"), now) == now));
}

TEST_CASE("pull retries: they back off while the hub is reachable, and start over after an outage") {
  PullRetries retries(50s);
  const MonoTime start = MonoTime() + 1h;
  CHECK((retries.failed("till", "a", start) == start + 50s));
  CHECK((retries.failed("till", "a", start + 9s) == start + 50s));
  CHECK(!retries.counts_against_commit("till"));
  retries.retried("till");
  CHECK((retries.failed("till", "a", start) == start + 200s));
  CHECK(retries.counts_against_commit("till"));

  retries.link_is_down();
  CHECK((retries.failed("till", "a", start) == start));
  CHECK(!retries.counts_against_commit("till"));
  for (int i = 0; i < 100; ++i) retries.retried("till");
  CHECK((retries.failed("till", "a", start) == start + PullRetries::kLongestDelay));
  CHECK((retries.failed("till", "b", start) == start + 50s));
}

}  // namespace skerry::fleet::health_test
