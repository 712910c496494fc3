#include "delivery/fleet/site/health_monitor.h"

#include <algorithm>
#include <set>
#include <utility>

#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/site/decisions.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/restore/restore_gaps.h"
#include "delivery/gitops/sources/sources.h"
#include "kube/api/os_update.h"
#include "kube/api/pod.h"
#include "kube/api/sealing.h"
#include "kube/api/site_backups.h"
#include "kube/api/spare.h"
#include "kube/auth/certificates.h"
#include "kube/auth/rotation.h"
#include "kube/health/delivery.h"
#include "kube/health/jobs.h"
#include "kube/health/pod_fault.h"
#include "kube/health/storage.h"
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

void add_causes(HealthMonitor::Assessment& out, const Causes& causes) {
  out.causes.insert(out.causes.end(), causes.begin(), causes.end());
}

std::string node_version(const Json& node) {
  const std::string runtime = json::str(node, {"status", "nodeInfo", "containerRuntimeVersion"});
  return runtime.substr(runtime.rfind('/') + 1);
}

// Leaves out the bulk of each object, because a site may keep thousands of Jobs.
Json without_templates(const client::Cache& cache) {
  Json objects = Json::array();
  for (const api::ObjectPtr& stored : cache.all()) {
    Json& object = objects.emplace_back(stored->json());
    object["metadata"].erase("managedFields");
    for (const char* key : {"template", "jobTemplate"}) object["spec"].erase(key);
  }
  return objects;
}

// The Application that has applied the object or one of its controllers, as a report names it. Empty if there is none.
std::string application_of_object(client::AddOnContext& context, const api::Object& object, int max_owners = 3) {
  const auto [ns, name] = api::split_key(gitops::annotation_in(object.json(), gitops::kApplicationMark));
  if (!name.empty()) return reported_application_name(ns, name);
  const api::OwnerReference* owner = object.meta().controller();
  const api::ResourcePtr resource = owner ? context.catalog.find_kind(owner->api_version, owner->kind) : nullptr;
  if (owner == nullptr || !resource || max_owners == 0) return "";
  const auto found = context.client.get(resource->gvr(), object.meta().ns, owner->name);
  return found ? application_of_object(context, **found, max_owners - 1) : "";
}

// The reason in `troubles`, which has the kubelet's names.
std::string kubelet_reason(const std::string& reason) {
  return health::reason::is_crash(reason)         ? "CrashLoopBackOff"
         : health::reason::is_failed_pull(reason) ? "ImagePullBackOff"
                                                  : reason;
}

void add_trouble(HealthMonitor::Assessment& out, const Cause& cause, WallTime now) {
  const bool is_due = !cause.may_be_brief || cause.since <= now - CauseTimer::report_delay(cause);
  if (!is_due || !health::is_fault(cause.severity)) return;
  Json& trouble = out.fields["troubles"].emplace_back();
  trouble["namespace"] = cause.ns;
  trouble["name"] = cause.name;
  trouble["reason"] = kubelet_reason(cause.reason);
}

void add_lifetime(std::vector<health::CertificateLifetime>& all, std::string name, std::string_view pem) {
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
      sources_(context.caches.of(gitops::sources_gvr())),
      deployments_(context.caches.of(api::kDeployments)),
      services_(context.caches.of(api::kServices)),
      jobs_(context.caches.of(api::kJobs)),
      cron_jobs_(context.caches.of(api::kCronJobs)),
      namespaces_(context.caches.of(api::kNamespaces)),
      api_endpoints_(context.client, context.prompt, api::kEndpointSlices, {"default", "", "metadata.name=kubernetes"}),
      tls_secrets_(context.client, context.prompt, api::kSecrets, {"", "", "type=kubernetes.io/tls"}),
      restore_states_(context.client, context.prompt, api::kConfigMaps,
                      {"kube-system", health::kRestoreStateLabel, ""}) {
  for (client::Cache* cache : {&nodes_, &pods_, &claims_, &applications_, &sources_, &deployments_, &services_, &jobs_,
                               &cron_jobs_, &namespaces_, &api_endpoints_, &tls_secrets_, &restore_states_})
    cache->add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { changed_(); });
}

void HealthMonitor::start() {
  api_endpoints_.start();
  tls_secrets_.start();
  restore_states_.start();
}

void HealthMonitor::stop() {
  api_endpoints_.stop();
  tls_secrets_.stop();
  restore_states_.stop();
  optional_kinds_.clear();
}

HealthMonitor::Assessment HealthMonitor::assess(Causes of_hub_applications) {
  Assessment out{.causes = std::move(of_hub_applications)};
  assess_local_applications(out);
  assess_pods(assess_nodes(out), out);
  assess_workloads(out);
  for (const api::ObjectPtr& claim : claims_.all()) add_cause(out, health::claim_cause(claim->json()));
  for (const api::ObjectPtr& plan : objects_of_optional_kind("upgradeplans", out))
    add_cause(out, health::upgrade_cause(plan->json()));
  assess_backups(out);
  assess_restores(out);
  assess_certificates(out);
  recheck_at(out, timer_.update(out.causes, context_.clock.now()));
  health::sort_worst_first(out.causes);
  out.has_node_down |= std::ranges::count(out.causes, health::reason::kNodeNotReady, &Cause::reason) > 0;
  add_logs_to_applications(out.causes);
  last_causes_ = out.causes;
  return out;
}

// The kind is watched once it is served. The list does not wait for that watch, so the first report is complete.
std::vector<api::ObjectPtr> HealthMonitor::objects_of_optional_kind(const std::string& resource, Assessment& out) {
  const api::Gvr gvr{"skerry.io", "v1", resource};
  if (!context_.catalog.find(gvr)) return {};
  std::unique_ptr<client::Cache>& cache = optional_kinds_[gvr];
  if (!cache) {
    cache = std::make_unique<client::Cache>(context_.client, context_.prompt, gvr);
    cache->add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { changed_(); });
    cache->start();
  }
  if (cache->synced()) return cache->all();
  const auto listed = context_.client.list(gvr);
  if (listed) return listed->items;
  add_cause(out, health::not_checked(resource, listed.error()));
  return {};
}

std::set<std::string> HealthMonitor::assess_nodes(Assessment& out) {
  std::set<std::string> unreachable;
  Json nodes = Json::array();
  for (const api::ObjectPtr& node : nodes_.all()) nodes.push_back(node->json());
  std::stable_partition(nodes.begin(), nodes.end(),
                        [](const Json& node) { return !api::condition_is_true(node, "Ready"); });
  for (const Json& node : nodes) {
    // An OS update limits its drain by itself.
    out.has_node_down |= json::find(node, {"metadata", "annotations"}).contains(api::os_update::kWorkloadsAnnotation);
    const std::string version = node_version(node);
    Json& entry = out.fields["nodes"].emplace_back();
    entry["name"] = json::str(node, {"metadata", "name"});
    entry["ready"] = api::condition_is_true(node, "Ready");
    if (api::spare::is_asleep(node)) entry["asleep"] = true;
    entry["version"] = version;
    entry["sealed"] = json::str(node, {"metadata", "annotations", api::kSealed}) == "true";
    if (!version.empty()) {
      const int64_t others = json::integer(out.fields, {"versions", version});
      out.fields["versions"][version] = others + 1;
    }
    if (health::is_unreachable(node)) unreachable.insert(json::str(entry, "name"));
    add_causes(out, health::node_causes(node));
  }
  const auto slice = context_.client.get(api::kEndpointSlices, "default", "kubernetes");
  if (slice) add_causes(out, health::server_causes((*slice)->json(), nodes));
  else if (!slice.error().is(Reason::kNotFound)) add_cause(out, health::not_checked("servers", slice.error()));
  return unreachable;
}

std::optional<HealthMonitor::KnownFault> HealthMonitor::steady_fault(const std::string& uid, const Json& pod,
                                                                     const health::PodVerdict& verdict) const {
  const MonoTime now = context_.clock.mono();
  if (const auto found = pod_faults_.find(uid); found != pod_faults_.end()) {
    const KnownFault& known = found->second;
    const std::string reason = verdict.cause ? verdict.cause->reason : "";
    const bool is_same = (reason == known.cause.reason && verdict.cause->severity == known.cause.severity) ||
                         (health::reason::is_crash(reason) && health::reason::is_crash(known.cause.reason));
    if (is_same && now < known.since + kFaultRefresh) return known;
    // During each new attempt to pull, the pod's status says only that it is waiting.
    const bool shows_no_error =
        reason.empty() || reason == health::reason::kImagePulling || reason == health::reason::kNotReady;
    if (health::reason::is_failed_pull(known.cause.reason) && shows_no_error &&
        json::str(pod, {"status", "phase"}) == "Pending" && !api::is_pod_deleting(pod) && !health::is_ignored(pod))
      return known;
  }
  if (!verdict.cause) return std::nullopt;
  return KnownFault{*verdict.cause, now};
}

void HealthMonitor::assess_pods(const std::set<std::string>& unreachable_nodes, Assessment& out) {
  int total = 0, ready = 0;
  std::map<std::string, KnownFault> faults;
  // One pod stands for the replicas that have the same fault.
  std::vector<api::ObjectPtr> reported;
  std::map<std::string, size_t> place_of_fault;
  for (const api::ObjectPtr& object : pods_.all()) {
    const api::Meta& meta = object->meta();
    const bool node_is_down = !unreachable_nodes.empty() && unreachable_nodes.contains(api::node_of_pod(*object));
    if (!meta.deleting && !node_is_down && health::is_plainly_healthy(*object)) {
      ++total;
      ++ready;
      continue;
    }
    const Json pod = object->json();
    const health::PodVerdict verdict = health::judge_pod(pod, context_.clock.now(), node_is_down);
    recheck_at(out, verdict.recheck);
    if (verdict.should_run && api::is_pod_active(pod)) {
      ++total;
      ready += verdict.is_ready;
    }
    auto steady = steady_fault(meta.uid, pod, verdict);
    if (!steady || steady->cause.reason == health::reason::kVolumeUnavailable) continue;  // Its claim reports that.
    const Cause& cause = (faults[meta.uid] = std::move(*steady)).cause;
    add_trouble(out, cause, context_.clock.now());
    const auto [place, is_first] = place_of_fault.try_emplace(
        (meta.controller() ? meta.controller()->uid : meta.uid) + cause.reason, reported.size());
    if (is_first) reported.push_back(object);
    else if (is_more_pressing(cause, faults.at(reported[place->second]->meta().uid).cause))
      reported[place->second] = object;
  }
  size_t with_logs = 0;
  for (const api::ObjectPtr& pod : reported) {
    KnownFault& fault = faults.at(pod->meta().uid);
    const bool has_log = health::reason::is_crash(fault.cause.reason) || fault.cause.reason == health::reason::kFailed;
    if (has_log && with_logs++ < kPodsWithLogs) add_log(*pod, fault, out);
    out.causes.push_back(fault.cause);
  }
  pod_faults_ = std::move(faults);
  out.fields["pods"]["total"] = total;
  out.fields["pods"]["ready"] = ready;
}

void HealthMonitor::add_log(const api::Object& pod, KnownFault& fault, Assessment& out) {
  if (!fault.cause.log.empty() || fault.log_attempts == kLogAttempts) return;
  ++fault.log_attempts;
  fault.cause.application = application_of_object(context_, pod);
  fault.cause.log = read_crash_log(context_, pod.json(), log_filter_).value_or(std::vector<std::string>());
  if (fault.cause.log.empty()) recheck_at(out, context_.clock.now() + seconds(2));
}

void HealthMonitor::assess_workloads(Assessment& out) {
  for (const api::ObjectPtr& deployment : deployments_.all())
    add_cause(out, health::deployment_cause(deployment->json()));
  for (const api::ObjectPtr& service : services_.all()) add_cause(out, health::service_cause(service->json()));
  const api::ObjectPtr system = namespaces_.get("kube-system");
  add_causes(out, health::job_causes(without_templates(cron_jobs_), without_templates(jobs_),
                                     system ? system->json() : Json(), context_.clock.now()));
}

// So far, `out` has only the causes of the hub's Applications and of those that were generated from them.
void HealthMonitor::assess_local_applications(Assessment& out) {
  std::set<std::string> judged;
  for (const Cause& cause : out.causes) judged.insert(api::make_key(cause.ns, cause.name));
  for (const api::ObjectPtr& source : sources_.all())
    if (auto cause = health::reconcile_cause("Source", source->json()); cause && health::is_fault(cause->severity))
      add_cause(out, std::move(cause));
  for (const api::ObjectPtr& object : applications_.all()) {
    const api::Meta& meta = object->meta();
    const Json application = object->json();
    if (auto cause = health::reconcile_cause("Application", application);
        cause && (cause->severity == Severity::kUnknown || cause->reason == "SubmoduleLeftOut"))
      add_cause(out, std::move(cause));
    if (meta.ns == gitops::kAdministratorsNamespace && api::find_label(meta.labels, kFromHub) != nullptr) continue;
    const std::string why = json::str(api::find_condition(application, "Ready"), "reason");
    if (why == "Suspended" || why == "SyncRequired")
      add_cause(out, health::cause_about(application, "Application", Severity::kInfo, "ApplicationNotApplied",
                                         why == "Suspended" ? "is suspended" : "waits for a manual sync"));
    if (judged.contains(object->key())) continue;
    const Json& status = json::find(application, "status");
    if (application_verdict(application, json::str(status, "revision")) == kSiteDegraded)
      out.causes.push_back(application_cause(meta.ns, meta.name, kSiteDegraded, json::str(status, "phase"),
                                             json::str(status, "message")));
    else if (why == "SourceNotReady" || why == "DependencyNotReady") add_cause(out, waiting_cause(application));
  }
}

void HealthMonitor::assess_backups(Assessment& out) {
  const std::vector<api::ObjectPtr> stored = objects_of_optional_kind("backupschedules", out);
  for (const std::string& ns : gitops::namespaces_without_backups(claims_.all(), stored))
    out.fields["namespacesWithoutBackups"].push_back(ns);
  std::vector<Json> schedules;
  schedules.reserve(stored.size());
  for (const api::ObjectPtr& schedule : stored) schedules.push_back(schedule->json());
  std::stable_partition(schedules.begin(), schedules.end(), [](const Json& schedule) {
    return json::boolean(schedule, {"status", "stale"});
  });
  for (const Json& schedule : schedules) {
    Json& entry = out.fields["backups"].emplace_back();
    for (const char* key : {"namespace", "name"}) entry[key] = json::find(schedule, {"metadata", key});
    for (const char* key : {"lastSuccessTime", "stale", "message"}) entry[key] = json::find(schedule, {"status", key});
    add_cause(out, health::backup_cause(schedule));
  }
}

// The cache only starts an assessment. It may lag behind the Application that a restore has released.
void HealthMonitor::assess_restores(Assessment& out) const {
  api::Options labeled;
  labeled.label_selector = health::kRestoreStateLabel;
  const auto listed = context_.client.list(api::kConfigMaps, "kube-system", labeled);
  if (!listed) return add_cause(out, health::not_checked("restores", listed.error()));
  const bool is_progressing = std::ranges::count(out.causes, std::string("ApplicationProgressing"), &Cause::reason) > 0;
  out.fields["claimsListed"] = true;
  for (const api::ObjectPtr& state : listed->items) {
    const Json map = state->json();
    const bool has_unrecorded_claims = health::has_unrecorded_claims(map);
    std::optional<Cause> cause =
        health::restore_cause(map, has_unrecorded_claims ? without_templates(claims_) : Json());
    // The next machine must not lose the doubt, if this one is replaced before it has any claims.
    if (has_unrecorded_claims || (cause && cause->name == health::kNotRestoredMap)) out.fields["claimsListed"] = false;
    if (cause && cause->name == api::site_backups::kDiscoveredMap && cause->severity == Severity::kWarning) {
      // An Application that is being installed, or has not arrived yet, may still restore these namespaces.
      if (is_progressing) continue;
      cause->may_be_brief = applications_.all().empty();
    }
    add_cause(out, std::move(cause));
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
      if (const Json secret = object->json(); !health::is_ignored(secret))
        add_lifetime(certificates_, object->key(), base64_decode(json::str(secret, {"data", "tls.crt"})).value_or(""));
    std::ranges::stable_sort(certificates_, {}, &health::CertificateLifetime::not_after);
  }
  const WallTime now = context_.clock.now();
  std::stable_partition(certificates_.begin(), certificates_.end(),
                        [&](const health::CertificateLifetime& one) { return one.is_expiring(now); });
  for (const health::CertificateLifetime& certificate : certificates_) {
    Json& entry = out.fields["certificates"].emplace_back();
    entry["name"] = certificate.name;
    entry["notAfter"] = format_rfc3339(certificate.not_after);
    entry["expiring"] = certificate.is_expiring(now);
    add_cause(out, health::certificate_cause(certificate, now));
  }
}

// A rollback deletes the pod that crashed, so its Application keeps the log.
void HealthMonitor::add_logs_to_applications(Causes& causes) const {
  for (Cause& cause : causes) {
    if (cause.reason != "ApplicationRolledBack") continue;
    cause.application = reported_application_name(cause.ns, cause.name);
    for (const Cause& earlier : last_causes_)
      if (!earlier.log.empty() && earlier.application == cause.application) cause.log = earlier.log;
  }
}

}  // namespace skerry::fleet
