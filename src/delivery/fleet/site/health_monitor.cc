#include "delivery/fleet/site/health_monitor.h"

#include <algorithm>
#include <set>
#include <utility>

#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/site/decisions.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/applications/pod_fault.h"
#include "kube/api/pod.h"
#include "kube/auth/certificates.h"
#include "kube/auth/rotation.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::fleet {
namespace {

// After this time, the exit code and the log of a pod that is still crashing are read again.
constexpr std::chrono::hours kFaultRefresh{1};
constexpr std::chrono::minutes kCertificateRefresh{5};
constexpr size_t kPodsWithLogs = 2;
// A node may not answer, and a log is empty if its container has just been restarted.
constexpr int kLogAttempts = 3;

void recheck_at(HealthMonitor::Assessment& out, std::optional<WallTime> time) {
  if (time) out.recheck = std::min(out.recheck.value_or(*time), *time);
}

void add_cause(HealthMonitor::Assessment& out, std::optional<Cause> cause) {
  if (cause) out.causes.push_back(std::move(*cause));
}

bool is_failed_pull(const std::string& reason) {
  namespace fault = gitops::fault;
  return reason == fault::kImageNotFound || reason == fault::kRegistryUnreachable ||
         reason == fault::kImagePullDenied || reason == fault::kImagePullFailed;
}

// The reason in `troubles`, which has the kubelet's names.
std::string kubelet_reason(const std::string& reason) {
  return gitops::fault::is_crash(reason) ? "CrashLoopBackOff" : is_failed_pull(reason) ? "ImagePullBackOff" : reason;
}

void add_lifetime(std::vector<CertificateLifetime>& all, std::string name, std::string_view pem) {
  if (const auto info = auth::parse_certificate(pem))
    all.push_back({std::move(name), info->not_before, info->not_after});
}

}  // namespace

HealthMonitor::HealthMonitor(client::AddOnContext& context, LogFilter log_filter, std::function<void()> changed)
    : context_(context),
      log_filter_(std::move(log_filter)),
      changed_(std::move(changed)),
      nodes_(context.caches.of(api::kNodes)),
      pods_(context.caches.of(api::kPods)),
      claims_(context.caches.of(api::kPersistentVolumeClaims)),
      applications_(context.caches.of(gitops::applications_gvr())),
      api_endpoints_(context.client, context.prompt, api::kEndpointSlices, {"default", "", "metadata.name=kubernetes"}),
      tls_secrets_(context.client, context.prompt, api::kSecrets, {"", "", "type=kubernetes.io/tls"}) {
  for (client::Cache* cache : {&nodes_, &pods_, &claims_, &applications_, &api_endpoints_, &tls_secrets_})
    cache->add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { changed_(); });
}

void HealthMonitor::start() {
  api_endpoints_.start();
  tls_secrets_.start();
}

void HealthMonitor::stop() {
  api_endpoints_.stop();
  tls_secrets_.stop();
  optional_kinds_.clear();
}

HealthMonitor::Assessment HealthMonitor::assess(Causes of_hub_applications) {
  Assessment out{.causes = std::move(of_hub_applications)};
  assess_nodes(out);
  assess_pods(out);
  assess_local_applications(out);
  for (const api::ObjectPtr& claim : claims_.all()) add_cause(out, claim_cause(claim->json()));
  for (const api::ObjectPtr& plan : objects_of_optional_kind(upgrade_plans_resource()))
    add_cause(out, upgrade_cause(plan->json()));
  assess_backups(out);
  assess_certificates(out);
  sort_worst_first(out.causes);
  add_logs_to_applications(out.causes);
  last_causes_ = out.causes;
  return out;
}

// The kind is watched once it is served. The list does not wait for that watch, so the first report is complete.
std::vector<api::ObjectPtr> HealthMonitor::objects_of_optional_kind(const api::Gvr& gvr) {
  if (!context_.catalog.find(gvr)) return {};
  std::unique_ptr<client::Cache>& cache = optional_kinds_[gvr];
  if (!cache) {
    cache = std::make_unique<client::Cache>(context_.client, context_.prompt, gvr);
    cache->add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { changed_(); });
    cache->start();
  }
  return cache->synced() ? cache->all() : context_.client.list(gvr).value_or(api::List()).items;
}

void HealthMonitor::assess_nodes(Assessment& out) {
  std::vector<Json> nodes;
  for (const api::ObjectPtr& node : nodes_.all()) nodes.push_back(node->json());
  std::stable_partition(nodes.begin(), nodes.end(),
                        [](const Json& node) { return !api::condition_is_true(node, "Ready"); });
  for (const Json& node : nodes) {
    const std::string version = node_version(node);
    Json& entry = out.fields["nodes"].emplace_back();
    entry["name"] = json::str(node, {"metadata", "name"});
    entry["ready"] = api::condition_is_true(node, "Ready");
    entry["version"] = version;
    if (!version.empty()) {
      const int64_t others = json::integer(out.fields, {"versions", version});
      out.fields["versions"][version] = others + 1;
    }
    std::optional<WallTime> recheck;
    auto cause = node_cause(node, context_.clock.now(), recheck);
    out.has_node_down = out.has_node_down || (cause && cause->severity == Severity::kCritical);
    add_cause(out, std::move(cause));
    recheck_at(out, recheck);
  }
  if (const auto slice = context_.client.get(api::kEndpointSlices, "default", "kubernetes"))
    for (Cause& cause : server_causes((*slice)->json(), nodes)) out.causes.push_back(std::move(cause));
}

std::optional<HealthMonitor::KnownFault> HealthMonitor::steady_fault(const std::string& uid, const Json& pod,
                                                                     const PodVerdict& verdict) const {
  const MonoTime now = context_.clock.mono();
  if (const auto found = pod_faults_.find(uid); found != pod_faults_.end()) {
    const KnownFault& known = found->second;
    const std::string reason = verdict.cause ? verdict.cause->reason : "";
    const bool is_same = reason == known.cause.reason ||
                         (gitops::fault::is_crash(reason) && gitops::fault::is_crash(known.cause.reason));
    if (is_same && now < known.since + kFaultRefresh) return known;
    // During each new attempt to pull, the pod's status says only that it is waiting.
    const bool shows_no_error = reason.empty() || reason == gitops::fault::kImagePulling || reason == "PodNotReady";
    if (is_failed_pull(known.cause.reason) && shows_no_error && json::str(pod, {"status", "phase"}) == "Pending" &&
        !api::is_pod_deleting(pod))
      return known;
  }
  if (!verdict.cause) return std::nullopt;
  return KnownFault{*verdict.cause, now};
}

void HealthMonitor::assess_pods(Assessment& out) {
  int total = 0, ready = 0;
  size_t with_logs = 0;
  std::map<std::string, KnownFault> faults;
  std::set<std::string> reported;  // one pod stands for the replicas that have the same fault
  for (const api::ObjectPtr& object : pods_.all()) {
    const api::Meta& meta = object->meta();
    if (!meta.deleting && gitops::is_plainly_healthy(*object)) {
      ++total;
      ++ready;
      continue;
    }
    const Json pod = object->json();
    const PodVerdict verdict = judge_pod(pod, context_.clock.now());
    recheck_at(out, verdict.recheck);
    if (api::is_pod_active(pod)) {
      ++total;
      ready += verdict.is_ready;
    }
    auto steady = steady_fault(meta.uid, pod, verdict);
    if (!steady) continue;
    KnownFault& fault = faults[meta.uid] = std::move(*steady);
    Cause& cause = fault.cause;
    Json& trouble = out.fields["troubles"].emplace_back();
    trouble["namespace"] = meta.ns;
    trouble["name"] = meta.name;
    trouble["reason"] = kubelet_reason(cause.reason);
    if (!reported.insert((meta.controller() ? meta.controller()->uid : meta.uid) + cause.reason).second) continue;

    const bool has_log = gitops::fault::is_crash(cause.reason) || cause.reason == gitops::fault::kFailed;
    if (has_log && with_logs++ < kPodsWithLogs && cause.log.empty() && fault.log_attempts < kLogAttempts) {
      ++fault.log_attempts;
      cause.log = read_crash_log(context_, pod, log_filter_).value_or(std::vector<std::string>());
      if (cause.log.empty()) recheck_at(out, context_.clock.now() + seconds(2));
    }
    out.causes.push_back(cause);
  }
  pod_faults_ = std::move(faults);
  out.fields["pods"]["total"] = total;
  out.fields["pods"]["ready"] = ready;
}

void HealthMonitor::assess_local_applications(Assessment& out) {
  for (const api::ObjectPtr& object : applications_.all()) {
    const api::Meta& meta = object->meta();
    if (meta.ns == gitops::kAdministratorsNamespace && api::find_label(meta.labels, kFromHub) != nullptr) continue;
    const Json application = object->json();
    const Json& status = json::find(application, "status");
    if (application_verdict(application, json::str(status, "revision")) == kSiteDegraded)
      out.causes.push_back(application_cause(meta.ns, meta.name, kSiteDegraded, json::str(status, "phase"),
                                             json::str(status, "message")));
  }
}

void HealthMonitor::assess_backups(Assessment& out) {
  std::vector<Json> schedules;
  for (const api::ObjectPtr& schedule : objects_of_optional_kind(backup_schedules_resource()))
    schedules.push_back(schedule->json());
  std::stable_partition(schedules.begin(), schedules.end(), [](const Json& schedule) {
    return json::boolean(schedule, {"status", "stale"});
  });
  for (const Json& schedule : schedules) {
    Json& entry = out.fields["backups"].emplace_back();
    for (const char* key : {"namespace", "name"}) entry[key] = json::find(schedule, {"metadata", key});
    for (const char* key : {"lastSuccessTime", "stale", "message"}) entry[key] = json::find(schedule, {"status", key});
    add_cause(out, backup_cause(schedule));
  }
}

void HealthMonitor::assess_certificates(Assessment& out) {
  const std::vector<api::ObjectPtr> secrets = tls_secrets_.all();
  std::vector<int64_t> revisions;
  revisions.reserve(secrets.size());
  for (const api::ObjectPtr& secret : secrets) revisions.push_back(secret->meta().revision);
  if (revisions != certificates_read_from_ || context_.clock.mono() >= reread_certificates_) {
    certificates_read_from_ = std::move(revisions);
    reread_certificates_ = context_.clock.mono() + kCertificateRefresh;
    certificates_.clear();
    for (const auto& names : {auth::kLeafNames, auth::kAuthorityNames})
      for (const std::string name : names)
        add_lifetime(certificates_, name, os::read_file(context_.server_dir + "/tls/" + name + ".crt").value_or(""));
    for (const api::ObjectPtr& object : secrets)
      if (const Json secret = object->json(); gitops::annotation_in(secret, "skerry.io/health") != "ignore")
        add_lifetime(certificates_, object->key(), base64_decode(json::str(secret, {"data", "tls.crt"})).value_or(""));
    std::ranges::stable_sort(certificates_, {}, &CertificateLifetime::not_after);
  }
  const WallTime now = context_.clock.now();
  std::stable_partition(certificates_.begin(), certificates_.end(),
                        [&](const CertificateLifetime& one) { return one.is_expiring(now); });
  for (const CertificateLifetime& certificate : certificates_) {
    Json& entry = out.fields["certificates"].emplace_back();
    entry["name"] = certificate.name;
    entry["notAfter"] = format_rfc3339(certificate.not_after);
    entry["expiring"] = certificate.is_expiring(now);
    add_cause(out, certificate_cause(certificate, now));
  }
}

// A rollback deletes the pod that crashed, so its Application keeps the log.
void HealthMonitor::add_logs_to_applications(Causes& causes) const {
  for (Cause& cause : causes) {
    if (cause.reason != "ApplicationRolledBack") continue;
    for (const Cause& earlier : last_causes_) {
      const bool is_its_pod = earlier.kind == "Pod" && cause.message.find(earlier.name + ": ") != std::string::npos;
      if (!earlier.log.empty() && (is_its_pod || earlier.message == cause.message)) cause.log = earlier.log;
    }
  }
}

}  // namespace skerry::fleet
