#include "delivery/gitops/restore/saved_release.h"

#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "kube/api/catalog.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMostSavedWorkloadBytes = 128 << 10;  // for each Application and namespace; they share one Secret

std::map<std::string, std::string> saved_texts(const Json& stored, const char* key) {
  std::map<std::string, std::string> texts;
  for (const auto& item : json::object_or_empty(json::find(stored, key)).items())
    if (item.value().is_string()) texts[item.key()] = item.value().get<std::string>();
  return texts;
}

std::optional<std::set<std::string>> saved_directories(const Json& stored) {
  if (!json::find(stored, "directories").is_array()) return std::nullopt;
  const std::vector<std::string> paths = json::strings(json::find(stored, "directories"));
  return std::set(paths.begin(), paths.end());
}

// An operator may create claims and pods for it.
bool is_operator_kind(const ObjectId& id) {
  const std::string_view group = api::split_api_version(id.api_version).first;
  const bool is_delivery = group == "skerry.io" || group == "helm.cattle.io" || group.ends_with(".fluxcd.io") ||
                           (group == "argoproj.io" && id.kind.starts_with("App"));
  return group.find('.') != std::string_view::npos && !group.ends_with(".k8s.io") && !is_delivery;
}

std::string manifest_of_saved_workload(const Json& object) {
  Json manifest;
  for (const char* key : {"apiVersion", "kind", "spec"}) manifest[key] = json::find(object, key);
  for (const char* key : {"name", "namespace", "labels"})
    if (const Json& value = json::find(object, {"metadata", key}); !value.is_null()) manifest["metadata"][key] = value;
  return json::dump(manifest);
}

}  // namespace

SavedRelease SavedRelease::from_json(const Json& stored) {
  const auto count = [&](const char* key) { return std::clamp<int64_t>(json::integer(stored, key), 1, 1'000'000'000); };
  return {.seed = json::str(stored, "seed"),
          .has_lost_seed = json::boolean(stored, "hasLostSeed"),
          .may_generate_secrets = json::boolean(stored, "mayGenerateSecrets"),
          .inputs = json::str(stored, "inputs"),
          .objects = json::str(stored, "objects"),
          .revision = count("revision"),
          .time_s = std::clamp<int64_t>(json::integer(stored, "time"), 0, UINT32_MAX),
          .run = count("run"),
          .applied = json::strings(json::find(stored, "applied")),
          .jobs = saved_texts(stored, "jobs"),
          .lists_all_jobs = json::boolean(stored, "listsAllJobs"),
          .workloads = saved_texts(stored, "workloads"),
          .secrets = json::strings(json::find(stored, "secrets")),
          .helm_release = json::str(stored, "helmRelease"),
          .secret_values = json::find(stored, "secretValues"),
          .secret_writers = json::find(stored, "secretWriters"),
          .has_successor = json::boolean(stored, "hasSuccessor"),
          .lacks_workloads = json::boolean(stored, "lacksWorkloads"),
          .was_removed = json::boolean(stored, "wasRemoved"),
          .directories = saved_directories(stored)};
}

Json SavedRelease::to_json() const {
  return {{"seed", seed},
          {"hasLostSeed", has_lost_seed},
          {"mayGenerateSecrets", may_generate_secrets},
          {"inputs", inputs},
          {"objects", objects},
          {"revision", revision},
          {"time", time_s},
          {"run", run},
          {"applied", applied},
          {"jobs", jobs},
          {"listsAllJobs", lists_all_jobs},
          {"workloads", workloads},
          {"secrets", secrets},
          {"helmRelease", helm_release},
          {"secretValues", secret_values},
          {"secretWriters", secret_writers},
          {"hasSuccessor", has_successor},
          {"lacksWorkloads", lacks_workloads},
          {"wasRemoved", was_removed},
          {"directories", directories ? Json(*directories) : Json()}};
}

void SavedRelease::merge(const SavedRelease& other) {
  if (seed.empty()) seed = other.seed;
  has_lost_seed = has_lost_seed || other.has_lost_seed;
  has_successor = has_successor || other.has_successor;
  lacks_workloads = lacks_workloads && other.lacks_workloads;
  was_removed = was_removed && other.was_removed;
  if (directories != other.directories) directories.reset();
  if (objects != other.objects) inputs = objects = "";
  revision = std::max(revision, other.revision);
  run = std::max(run, other.run);
  std::erase_if(applied, [&](const std::string& digest) { return std::ranges::count(other.applied, digest) == 0; });
  jobs.insert(other.jobs.begin(), other.jobs.end());
  lists_all_jobs = lists_all_jobs && other.lists_all_jobs;
  workloads.insert(other.workloads.begin(), other.workloads.end());
}

bool SavedRelease::describes(const Release& release, const std::string& inputs_digest) const {
  return inputs == inputs_digest || objects == objects_digest(release);
}

bool SavedRelease::is_continued_by(const Release& release, const std::string& inputs_digest) const {
  return describes(release, inputs_digest) && std::ranges::none_of(release.items, lacks_webhook_ca);
}

bool SavedRelease::has_completed(const Release::Item& job) const {
  if (!is_ordinary_job(job)) return false;
  if (const auto found = jobs.find(job.id.key()); found != jobs.end())
    return found->second.empty() || found->second == job_template_digest(job);
  return !lists_all_jobs && json::find(job.object(), {"spec", "ttlSecondsAfterFinished"}).is_number();
}

std::map<std::string, SavedRelease> releases_in_backup(const Json& contents) {
  std::map<std::string, SavedRelease> releases;
  const Json& recorded = json::find(contents, "releases");
  for (const auto& item : json::object_or_empty(recorded).items())
    if (item.key() != kWholeSite) releases[item.key()] = SavedRelease::from_json(item.value());
  std::map<std::string, size_t> workload_bytes;
  for (const Json& object : json::list_of(contents, "objects")) {
    const ObjectId id = ObjectId::of(object);
    const std::string application = annotation_in(object, kApplicationMark);
    // These may be all that is left of an Application whose Jobs have been deleted.
    const bool is_trace = id.is("", "ConfigMap") || id.is("", "ServiceAccount") || id.is("skerry.io", "BackupSchedule");
    if (application.empty() || (!has_backed_up_state(id) && !is_trace)) continue;
    if (!recorded.is_object()) releases[application].has_lost_seed = true;
    const auto saved = releases.find(application);
    if (saved == releases.end()) continue;
    if (saved->second.helm_release.empty())
      saved->second.helm_release = annotation_in(object, "meta.helm.sh/release-name");
    if (id.is("batch", "Job") && api::condition_is_true(object, "Complete")) saved->second.jobs.try_emplace(id.key());
    if (!is_long_running_workload(id)) continue;
    std::string manifest = manifest_of_saved_workload(object);
    workload_bytes[application] += manifest.size();
    if (workload_bytes[application] <= kMostSavedWorkloadBytes) saved->second.workloads[id.key()] = std::move(manifest);
  }
  return releases;
}

std::string objects_digest(const Release& release) {
  std::multiset<std::string> digests;  // The order of the items may differ between versions of Skerry.
  for (const Release::Item& item : release.items) digests.insert(tree::digest_of(item.text));
  return tree::digest_of(json::dump(Json(digests)));
}

std::string job_template_digest(const Release::Item& job) {
  return tree::digest_of(json::dump(json::find(job.object(), {"spec", "template"})));
}

bool lacks_webhook_ca(const Release::Item& item) {
  if (!item.id.kind.ends_with("WebhookConfiguration")) return false;
  const Json object = item.object();
  return std::ranges::any_of(json::list_of(object, "webhooks"), [](const Json& webhook) {
    return json::str(webhook, {"clientConfig", "caBundle"}).empty();
  });
}

bool is_restorable_secret(const Json& object) {
  return ObjectId::of(object).is("", "Secret") && json::str(object, "type") != "kubernetes.io/service-account-token";
}

bool is_detached(const Json& object, const Json& contents) {
  const Json& keys = json::array_or_empty(json::find(contents, {"releases", kWholeSite, kDetached}));
  return json::str(object, "type") != "kubernetes.io/service-account-token" &&
         std::ranges::contains(keys, Json(ObjectId::of(object).key()));
}

bool has_backed_up_state(const ObjectId& id) {
  return is_long_running_workload(id) || id.is("batch", "Job") || id.is("batch", "CronJob") || id.is("", "Pod") ||
         id.is("", "PersistentVolumeClaim") || id.is("", "Secret") || id.is("argoproj.io", "Rollout");
}

bool has_state_in(const std::string& ns, const Record& record, const Result<Release>& release) {
  const auto is_state = [&](const auto& one) { return one.id.ns == ns && has_backed_up_state(one.id); };
  return std::ranges::any_of(record.objects, is_state) || (release && std::ranges::any_of(release->items, is_state));
}

bool is_passive(const ObjectId& id) {
  const std::string_view group = api::split_api_version(id.api_version).first;
  if (group.empty()) return id.kind != "Pod" && id.kind != "ReplicationController";
  return id.is_foundation() || group == "rbac.authorization.k8s.io" || group == "storage.k8s.io" ||
         group == "scheduling.k8s.io" || group == "networking.k8s.io" || group == "node.k8s.io";
}

size_t steps_before_restore(const Release& release) {
  const auto is_schedule = [](const Release::Item& item) {
    return item.hooks.empty() && item.id.is("skerry.io", "BackupSchedule");
  };
  return std::ranges::any_of(release.items, is_schedule) ? 2 : 1;
}

std::set<std::string> directories_of(const Release& release) {
  std::set<std::string> paths;
  for (const Release::Item& item : release.items) {
    if (!item.hooks.empty()) continue;
    const Json workload = item.object();
    const Json& pod = json::find(pod_template_of(workload), "spec");
    std::set<std::string> mounted;
    for (const Json& container : json::list_of(pod, "containers"))
      for (const Json& mount : json::list_of(container, "volumeMounts")) mounted.insert(json::str(mount, "name"));
    for (const Json& volume : json::list_of(pod, "volumes"))
      if (mounted.contains(json::str(volume, "name")))
        paths.insert(clean_path("/" + json::str(volume, {"hostPath", "path"}) + json::str(volume, {"nfs", "path"})));
  }
  paths.erase("/");  // from the other kinds of volume
  return paths;
}

std::set<std::string> namespaces_with_state(const Release& release) {
  std::set<std::string> namespaces;
  const bool has_chart = release.has_chart_files();
  for (const Release::Item& item : release.items) {
    // A Secret from Git is no reason to wait, and its Application may create those that the restore needs. A hook
    // keeps what programs write into it.
    if (item.id.ns.empty() || (item.id.is("", "Secret") && !has_chart && item.hooks.empty())) continue;
    if (has_backed_up_state(item.id) || is_operator_kind(item.id)) namespaces.insert(item.id.ns);
  }
  return namespaces;
}

}  // namespace skerry::gitops
