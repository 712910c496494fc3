#include <doctest/doctest.h>

#include "kube/api/autonomy.h"
#include "kube/api/node_backup_faults.h"
#include "kube/health/cluster.h"
#include "kube/health/jobs.h"
#include "kube/health/storage.h"
#include "kube/health/workloads.h"
#include "lib/json/yaml.h"

namespace skerry::health::cause_test {

using namespace std::chrono_literals;

Json yaml(const std::string& text) { return json::parse_yaml(text).value(); }
Json object(const std::string& fields) { return yaml("{metadata: {namespace: shop, name: x}, " + fields + "}"); }
std::string reason_of(const std::optional<Cause>& cause) { return cause ? cause->reason : ""; }
WallTime noon() { return *parse_rfc3339("2030-01-01T12:00:00Z"); }
std::string reasons_of(const Causes& causes) {
  std::string reasons;
  for (const Cause& cause : causes) reasons += (reasons.empty() ? "" : " ") + cause.reason;
  return reasons;
}

TEST_CASE("causes: a pod may take a while to start, but not to crash") {
  const Json unready = yaml("metadata: {creationTimestamp: '2030-01-01T12:00:00Z'}");
  CHECK((judge_pod(unready, noon() + 1min).recheck == noon() + 2min));
  CHECK(reason_of(judge_pod(unready, noon() + 1min).cause).empty());
  CHECK(reason_of(judge_pod(unready, noon() + 2min).cause) == "PodNotReady");

  const PodVerdict between_crashes = judge_pod(
      object(
          "status: {conditions: [{type: Ready, status: 'True'}], containerStatuses: [{name: c, restartCount: 2, state: "
          "{running: {startedAt: '2030-01-01T12:00:00Z'}}, lastState: {terminated: {exitCode: 7}}}]}"),
      noon());
  CHECK(!between_crashes.is_ready);
  CHECK(between_crashes.cause.value().message() == "Pod shop/x: container c exited with code 7");

  Json evicted = object("status: {phase: Failed, message: evicted}");
  CHECK(reason_of(judge_pod(evicted, noon()).cause) == "PodFailed");
  evicted["metadata"]["ownerReferences"] = yaml("[{kind: ReplicaSet}]");
  CHECK(reason_of(judge_pod(evicted, noon()).cause).empty());
}

TEST_CASE("causes: nodes and servers") {
  const auto of_node = [](const std::string& conditions) {
    return node_causes(object("status: {conditions: [" + conditions + "]}"));
  };
  const std::string ready = "{type: Ready, status: 'True'}", pressure = ", {type: DiskPressure, status: 'True'}";
  CHECK(of_node(ready).empty());
  CHECK(of_node("").at(0).may_be_brief);
  CHECK(reasons_of(of_node("{type: Ready, status: Unknown}" + pressure)) == "NodeNotReady");
  CHECK(reasons_of(of_node(ready + pressure)) == "NodePressure");
  const std::string network = ready + ", {type: PodNetworkFault, status: 'True', message: no tunnel}";
  CHECK(of_node(network + ", {type: HostDegraded, message: no eBPF; no tunnel}").at(0).detail == "no tunnel");
  CHECK(of_node(network + ", {type: HostDegraded, message: no eBPF}").empty());

  const Causes down =
      server_causes(yaml("{metadata: {annotations: {skerry.io/servers: 'https://[::1]:6443,https://[::2]:6443'}}, "
                         "endpoints: [{addresses: ['::1']}]}"),
                    Json::array({object("status: {addresses: [{address: '::2'}]}")}));
  REQUIRE(down.size() == 1);
  CHECK(down[0].message().starts_with("Server x is down"));
}

TEST_CASE("causes: node backups, also of a node that was downgraded") {
  Json node = object("status: {conditions: [{type: Ready, status: 'True'}]}");
  const auto with = [&](const char* key, const std::string& value) {
    node["metadata"]["annotations"][key] = value;
    return reasons_of(node_causes(node));
  };
  CHECK(with("skerry.io/swap", "1") == "NodeBackupFailed");
  CHECK(with("skerry.io/estate", "kept by a").empty());
  Json report = yaml("faults: {NodeBackupNotVerified: slow}");
  report["state"] = api::estate::state_digest("kept by a");
  CHECK(with(api::estate::kFaults, json::dump(report)) == "NodeBackupNotVerified");
  CHECK(with("skerry.io/estate", "kept by a, b").empty());
  CHECK(with("skerry.io/estate", "behind since noon: no peer") == "NodeBackupFailed");
  CHECK(with("skerry.io/swap", "").empty());
}

TEST_CASE("causes: backups, upgrades and certificates") {
  CHECK(reason_of(backup_cause(object("status: {state: Retrying, message: no bucket}"))).empty());
  CHECK(reason_of(backup_cause(object("status: {state: Retrying, stale: true}"))) == "BackupStale");
  CHECK(backup_cause(object("status: {backups: [b, a], damagedBackups: [b]}"))
            .value()
            .summary.ends_with("newest backup"));
  CHECK(reason_of(backup_cause(object("status: {backups: [b, a], damagedBackups: [a]}"))) == "BackupDamaged");
  CHECK(reason_of(backup_cause(object("status: {verificationError: timeout}"))) == "BackupNotVerified");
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
  CHECK(last.message().ends_with("b Offline"));
}

TEST_CASE("causes: what explains other faults comes first") {
  Causes causes{{Severity::kInfo, "ApplicationProgressing"},
                {Severity::kWarning, "BackupStale"},
                {Severity::kCritical, "ApplicationFailed"},
                {Severity::kCritical, "CrashLoop"},
                {Severity::kCritical, "ServerDown"}};
  sort_worst_first(causes);
  CHECK(reasons_of(causes) == "ServerDown CrashLoop ApplicationFailed BackupStale ApplicationProgressing");
}

TEST_CASE("causes: a CronJob is failing from a failed run until a success, with or without its Jobs") {
  const std::string ran = "lastScheduleTime: '2030-01-01T11:00:00Z'", runs = ran + ", active: [{}]";
  const std::string owned = "metadata: {ownerReferences: [{uid: c, controller: true}]";
  const std::string failure =
      "status: {conditions: [{type: Failed, status: 'True', lastTransitionTime: '2030-01-01T10:01:00Z'}]}";
  const std::string marked = "{" + owned + ", annotations: {" + kFailingSince + ": '2030-01-01T10:00:00Z'}}}";
  const struct {
    std::string status, jobs, reasons;
  } cases[] = {
      {"", "", ""},
      {runs, "", ""},
      {ran, "", "CronJobFailed"},
      {ran + ", lastSuccessfulTime: '2030-01-01T11:00:00Z'", "", ""},
      {ran + ", lastSuccessfulTime: '2030-01-01T10:00:00Z'", "", "CronJobFailed"},
      {runs, "{" + owned + "}, " + failure + "}", "CronJobFailed"},
      {runs, marked, "CronJobFailed"},
      {runs, marked + ", {" + owned + "}, status: {completionTime: '2030-01-01T11:30:00Z'}}", ""},
      {runs, "{" + owned + "}, status: {startTime: '2030-01-01T11:00:00Z'}}", "JobCannotStart"},
      {runs, "{" + owned + "}, status: {startTime: '2030-01-01T11:00:00Z', active: 1}}", ""},
      {"", "{" + failure + "}", "JobFailed"},
      {"", "{metadata: {annotations: {skerry.io/application: a/b}}, " + failure + "}", ""},
  };
  for (const auto& row : cases) {
    const Json cron_jobs = yaml("[{metadata: {uid: c}, status: {" + row.status + "}}]");
    CHECK_MESSAGE(reasons_of(job_causes(cron_jobs, yaml("[" + row.jobs + "]"), Json(), noon())) == row.reasons,
                  row.status, row.jobs);
  }
  CHECK(job_causes(yaml("[{spec: {suspend: true}, status: {" + ran + "}}]"), Json::array(), Json(), noon()).empty());
}

TEST_CASE("causes: a CronJob whose Job cannot be created is overdue") {
  const auto reasons_with = [](const std::string& spec) {
    return reasons_of(
        job_causes(yaml("[{metadata: {creationTimestamp: '2030-01-01T10:00:00Z'}, spec: {" + spec + "}}]"),
                   Json::array(), Json(), noon()));
  };
  CHECK(reasons_with("schedule: '0 11 * * *'") == "CronJobOverdue");
  CHECK(reasons_with("schedule: '59 11 * * *'").empty());
  CHECK(reasons_with("schedule: '0 11 * * *', startingDeadlineSeconds: 600").empty());
  CHECK(reasons_with("schedule: '0 11 * * *', startingDeadlineSeconds: 0") == "CronJobOverdue");
  CHECK(reasons_with("schedule: '0 11 * * *', startingDeadlineSeconds: 9, timeZone: No/Where") == "CronJobOverdue");
}

TEST_CASE("causes: a Job that has held back the runs of its CronJob for a day makes it overdue") {
  const auto reasons_with = [](const std::string& spec, const std::string& started) {
    const Json cron_jobs =
        yaml("[{spec: {" + spec + "}, status: {active: [{name: a}], lastScheduleTime: '" + started + "'}}]");
    return reasons_of(job_causes(cron_jobs, Json::array(), Json(), noon()));
  };
  const std::string hourly = "schedule: '0 * * * *', startingDeadlineSeconds: 9, concurrencyPolicy: ";
  CHECK(reasons_with(hourly + "Forbid", "2029-12-31T11:00:00Z") == "CronJobOverdue");
  CHECK(reasons_with(hourly + "Forbid", "2029-12-31T13:00:00Z").empty());
  CHECK(reasons_with(hourly + "Allow", "2029-12-31T11:00:00Z").empty());
  CHECK(reasons_with("schedule: '0 0 20 * *', concurrencyPolicy: Forbid", "2029-12-20T00:00:00Z").empty());
}

TEST_CASE("causes: a CronJob without a time zone is due in the cluster's") {
  const auto reasons_in = [](const std::string& zone) {
    return reasons_of(job_causes(
        yaml("[{metadata: {creationTimestamp: '2030-01-01T10:00:00Z'}, spec: {schedule: '0 20 * * *'}}]"),
        Json::array(), yaml("{metadata: {annotations: {skerry.io/cron-time-zone-in-use: " + zone + "}}}"), noon()));
  };
  CHECK(reasons_in("Asia/Tokyo") == "CronJobOverdue");
  CHECK(reasons_in("Europe/Berlin").empty());
}

TEST_CASE("causes: a rejected run outlasts its deadline, until a run starts") {
  Json cron_jobs = yaml("[{spec: {schedule: '0 11 * * *', startingDeadlineSeconds: 10}, status: {active: [{}]}}]");
  cron_jobs[0]["metadata"]["annotations"][kRejectedRun] = "2030-01-01T11:00:00Z";
  cron_jobs[0]["status"]["lastScheduleTime"] = "2029-12-31T11:00:00Z";
  CHECK(reasons_of(job_causes(cron_jobs, Json::array(), Json(), noon())) == "CronJobOverdue");
  cron_jobs[0]["status"]["lastScheduleTime"] = "2030-01-01T11:00:00Z";
  CHECK(job_causes(cron_jobs, Json::array(), Json(), noon()).empty());
}

TEST_CASE("older nodes: the fencing deadline is read from the message only if the data is absent or stale") {
  Json status = yaml(
      "conditions: [{type: skerry.io/SelfFencing, status: 'True', message: any words}, "
      "{type: skerry.io/FencingDeadline, reason: 80s, message: any words}]");
  CHECK((api::promise_in(status) == 80s));
  status["conditions"][0]["message"] = "Without its server the node stops this pod within 13m0s";
  CHECK((api::promise_in(status) == 780s));
  status["conditions"].erase(0);
  CHECK(!api::promise_in(status));
}

}  // namespace skerry::health::cause_test
