#include "delivery/gitops/restore/release_backup.h"

#include <algorithm>

#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/applications/release_store.h"
#include "delivery/gitops/restore/restored_release.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

bool is_state_in(const ObjectId& id, const std::string& ns) { return id.ns == ns && has_backed_up_state(id); }

bool has_been_healthy(const Json& application) {
  return !json::str(application, {"status", "progress", "healthy"}).empty();
}

// Whether a first installation has got past its pre-install hooks, and so may have data.
bool has_created_state(const Json& application) {
  return std::ranges::any_of(json::list_of(json::find(application, "status"), "objects"), [](const Json& entry) {
    return has_backed_up_state(ObjectId::from_entry(entry)) && json::str(entry, "health") != "Missing";
  });
}

void describe_saved_release(SavedRelease& saved, const Record& record, const Release& release, const std::string& ns,
                            const ReleaseStore& releases) {
  saved.may_generate_secrets =
      release.has_chart_files() || std::ranges::any_of(release.items, [](const Release::Item& item) {
        return !item.hooks.empty() || item.id.is("batch", "Job");
      });
  saved.revision = json::integer(release.provenance, "revision", record.run);
  saved.time_s = json::integer(release.provenance, "time");
  if (record.current == record.healthy || record.occasion == "restore") {
    saved.inputs = json::str(release.provenance, "inputs");
    saved.objects = objects_digest(release);
  }
  saved.lists_all_jobs = true;
  for (const Release::Item& item : release.items) {
    if (item.id.ns != ns || !item.id.is("batch", "Job")) continue;
    const std::optional<Health> result = record.jobs.find(releases.digest(item.text));
    if (result && result->state == Health::kHealthy) saved.jobs[item.id.key()] = job_template_digest(item);
  }
}

// Nothing if the Application has no state in the namespace.
Result<std::optional<SavedRelease>> saved_release_of(const api::Object& object, const std::string& ns,
                                                     const RestoredRelease& restored, ReleaseStore& releases) {
  const std::optional<SavedRelease> nothing;
  const Json application = object.json();
  const Record record = Record::from_status(json::find(application, "status"));
  // Pods are frozen meanwhile, so the releases of other namespaces are not loaded. Hooks are not in the record.
  const bool is_near =
      record.objects.empty() || json::str(application, {"spec", "targetNamespace"}) == ns ||
      std::ranges::any_of(record.objects, [&](const Record::Entry& entry) { return entry.id.ns == ns; });
  if (record.current.empty() || !is_near) return nothing;
  if (record.healthy.empty() && record.occasion == "install" && !has_created_state(application)) return nothing;
  TRY(releases.unlock());
  const Result<Release> release = releases.load(object.meta().uid, record.current);
  const auto has_state = [&](const auto& one) { return is_state_in(one.id, ns); };
  if (std::ranges::none_of(record.objects, has_state) && !(release && std::ranges::any_of(release->items, has_state)))
    return nothing;
  if (release && record.healthy.empty() && record.run == 1 && record.step < steps_before_restore(*release))
    return nothing;

  const SavedRelease inherited = restored.merged();
  SavedRelease saved{.seed = inherited.seed.empty() ? releases.seed(object.key()) : inherited.seed,
                     .has_lost_seed = inherited.has_lost_seed,
                     .run = record.run};
  if (release) describe_saved_release(saved, record, *release, ns, releases);
  return std::optional(saved);
}

}  // namespace

Result<Json> save_releases(client::AddOnContext& context, const std::string& ns) {
  Json saved = Json::object();
  std::map<std::string, RestoredRelease> restored;
  // This machine may fail too, before its Applications have continued what was restored.
  const std::vector<RestoredRelease> listed = TRY(RestoredRelease::list(context.client));
  for (const RestoredRelease& one : listed) {
    restored[one.application] = one;
    if (one.adopter.empty() && one.by_namespace.contains(ns))
      saved[one.application] = one.by_namespace.at(ns).to_json();
  }
  if (!context.catalog.find(applications_gvr())) return saved;
  ReleaseStore releases(context);
  const api::List applications = TRY(context.client.list(applications_gvr(), ""));
  for (const api::ObjectPtr& application : applications.items) {
    const std::string key = application->key();
    if (saved.contains(key) && !has_been_healthy(application->json())) continue;
    if (const auto release = TRY(saved_release_of(*application, ns, restored[key], releases)))
      saved[key] = release->to_json();
  }
  return saved;
}

bool is_release_state(const Json& object, const Json& contents) {
  const std::string type = json::str(object, "type"), application = annotation_in(object, kApplicationMark);
  if (!ObjectId::of(object).is("", "Secret") || type == "kubernetes.io/service-account-token") return false;
  // Nothing restores the objects of a release that only Helm manages, so its records would be untrue.
  if (type.starts_with("helm.sh/")) return json::find(object, {"metadata", "labels"}).contains("skerry.io/writer");
  if (application.empty()) return false;
  return !contents.contains("releases") ||
         SavedRelease::from_json(json::find(contents, {"releases", application})).may_generate_secrets;
}

Status restore_releases(client::Client& client, const std::string& ns, const Json& contents) {
  for (const auto& [key, saved] : releases_in_backup(contents)) {
    const auto [own_ns, name] = api::split_key(key);
    if (!is_dns_label(own_ns) || !is_dns_subdomain(name)) continue;
    const auto application = client.get(applications_gvr(), own_ns, name);
    if (!application && !application.error().is(Reason::kNotFound)) return application.error();
    if (application && has_been_healthy((*application)->json())) continue;
    const RestoredRelease restored{.application = key, .by_namespace = {{ns, saved}}};
    TRY(restored.write(client));
  }
  return {};
}

}  // namespace skerry::gitops
