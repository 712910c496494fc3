#include "delivery/gitops/restore/release_backup.h"

#include <algorithm>

#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/applications/release_store.h"
#include "delivery/gitops/applications/siblings.h"
#include "delivery/gitops/restore/earlier_releases.h"
#include "delivery/gitops/restore/install_hooks.h"
#include "delivery/gitops/restore/removed_applications.h"
#include "delivery/gitops/restore/restore_gaps.h"
#include "delivery/gitops/restore/restored_secrets.h"
#include "delivery/gitops/restore/site_maps.h"
#include "kube/health/storage.h"

namespace skerry::gitops {
namespace {

// In the entry kWholeSite: the seeds of the Applications that have left the namespace, while their claims stay.
constexpr char kLeftovers[] = "leftovers";

// A chart may render an install hook only with .Release.IsInstall, so that an upgraded release cannot create it again.
bool may_be_missing_from_upgrades(const Json& object, const Json& contents) {
  const ObjectId id = ObjectId::of(object);
  const bool is_built_in = is_safe_to_recreate(id) && holds_no_data(id) && !id.is("argoproj.io", "Rollout");
  if (!is_built_in || runs_to_completion(id) || id.is("", "Secret") || !is_install_only_hook(object)) return false;
  const std::string application = annotation_in(object, kApplicationMark);
  const Json& saved = json::find(contents, {"releases", application});
  return !application.empty() && saved.is_object() && !SavedRelease::from_json(saved).helm_release.empty();
}

SavedRelease seed_of(const std::string& key, const RestoredRelease& restored, const ReleaseStore& releases) {
  const SavedRelease inherited = restored.merged();
  return {.seed = inherited.seed.empty() ? releases.seed(key) : inherited.seed,
          .has_lost_seed = inherited.has_lost_seed};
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
  saved.helm_release = release.helm.name;
  saved.directories = directories_of(release);
  saved.lists_all_jobs = true;
  for (const Release::Item& item : release.items) {
    if (item.id.ns != ns || !item.id.is("batch", "Job")) continue;
    const std::optional<Health> result = record.jobs.find(releases.digest(item.text));
    if (result && result->state == Health::kHealthy) saved.jobs[item.id.key()] = job_template_digest(item);
  }
}

// Nothing if the Application has no state in the namespace.
std::optional<SavedRelease> saved_release_of(const api::Object& object, const Result<Release>& release,
                                             const std::string& ns, const RestoredRelease& restored,
                                             const ReleaseStore& releases) {
  const Json application = object.json();
  const Record record = Record::from_status(json::find(application, "status"));
  if (record.healthy.empty() && record.occasion == "install" && !has_created_state(application)) return std::nullopt;
  if (!has_state_in(ns, record, release)) return std::nullopt;
  if (release && record.healthy.empty() && record.run == 1 && record.step < steps_before_restore(*release))
    return std::nullopt;

  SavedRelease saved = seed_of(object.key(), restored, releases);
  saved.run = record.run;
  // An Application that was installed again has other data.
  const std::string& uid = object.meta().uid;
  saved.applied = applied_releases(releases, uid, record,
                                   restored.is_for(uid) ? restored.merged().applied : std::vector<std::string>());
  for (const Record::Entry& entry : record.objects)
    if (entry.id.ns == ns && entry.id.is("", "Secret") && !entry.held) saved.secrets.push_back(entry.id.name);
  if (release) describe_saved_release(saved, record, *release, ns, releases);
  return saved;
}

// Whether no Application is going to continue it: the site is installed, and has none of that name.
bool is_abandoned_release(const RestoredRelease& restored, const api::List& applications, WallTime now) {
  return restored.is_overdue(now) && !applications.items.empty() &&
         std::ranges::all_of(applications.items, [&](const api::ObjectPtr& application) {
           return application->key() != restored.application && has_been_healthy(application->json());
         });
}

// Secrets may also differ from those of the backup because Git has changed them.
Result<bool> has_other_passwords(client::AddOnContext& context, const SavedRelease& saved,
                                 const RestoredRelease& present, bool is_own_backup) {
  if (!saved.may_generate_secrets || (is_own_backup && present.by_namespace.empty())) return false;
  ReleaseStore releases(context);
  TRY(releases.unlock());
  const SavedRelease inherited = seed_of(present.application, present, releases);
  if (!saved.seed.empty() && saved.seed != inherited.seed) return true;
  return !saved.secret_values.empty() && (saved.has_lost_seed || inherited.has_lost_seed);
}

// `values` is like SavedRelease::secret_values.
bool are_values_of(const Json& values, const Json& contents) {
  for (const Json& object : json::list_of(contents, "objects")) {
    if (!is_restorable_secret(object)) continue;
    for (const auto& item : json::object_or_empty(json::find(values, ObjectId::of(object).name)).items())
      if (json::find(object, {"data", item.key()}) != item.value()) return false;
  }
  return true;
}

Status restore_release(client::AddOnContext& context, const std::string& ns, const Json& contents, std::string key,
                       SavedRelease saved, bool is_own_backup) {
  const auto load_release = [&](const std::string& uid, const std::string& id) -> Result<Release> {
    ReleaseStore releases(context);
    TRY(releases.unlock());
    return releases.load(uid, id);
  };
  const ChangedSecrets changed = TRY(find_changed_secrets(context.client, load_release, ns, key, contents));
  Json application = TRY(application_named(context.client, key));
  if (application.is_null() && changed.owner != key) {
    key = changed.owner;
    application = TRY(application_named(context.client, key));
  }
  const RestoredRelease present = TRY(RestoredRelease::read(context.client, key));
  saved.secret_values = saved.may_generate_secrets ? changed.values : Json();
  saved.secret_writers = changed.writers;
  const auto earlier = present.by_namespace.find(ns);
  const bool is_pending = earlier != present.by_namespace.end() && present.adopter.empty();
  // As after a restore that was given up, the Application may be about to write the values of another backup.
  const bool has_other_values = is_pending && !are_values_of(earlier->second.secret_values, contents);
  if (has_been_healthy(application)) {
    if (!has_other_values && !TRY(has_other_passwords(context, saved, present, is_own_backup))) return {};
    saved.has_lost_seed = true;  // Its Secrets in other namespaces must keep their values.
  } else if (is_pending && earlier->second.seed == saved.seed) {
    // The restore is being repeated. The Secrets may have their values already, but the pods are not restarted yet.
    if (saved.secret_values.empty() && !has_other_values) {
      saved.secret_values = earlier->second.secret_values;
      saved.secret_writers = earlier->second.secret_writers;
    }
    saved.has_lost_seed = saved.has_lost_seed || earlier->second.has_lost_seed;
  }
  const RestoredRelease restored{.application = key, .by_namespace = {{ns, saved}}, .restored_at = context.clock.now()};
  TRY(restored.write(context.client));
  if (application.is_null()) return {};
  const ObjectId id = ObjectId::of(application);
  TRY(context.client.patch(applications_gvr(), id.ns, id.name, api::PatchType::kMerge,
                           restored_at_patch(context.clock.now())));
  return {};
}

// An Application that returns to its claims must generate the same passwords.
Result<Json> leftovers_of(client::Client& client, ReleaseStore& releases, const std::string& ns, const Json& saved,
                          std::map<std::string, RestoredRelease>& restored) {
  Json leftovers = Json::object();
  api::List objects = TRY(client.list(api::kPersistentVolumeClaims, ns));
  if (objects.items.empty()) return leftovers;
  const api::List secrets = TRY(client.list(api::kSecrets, ns));
  objects.items.insert(objects.items.end(), secrets.items.begin(), secrets.items.end());
  std::set<std::string> keys = TRY(removed_charts_in(client, ns));  // The claims of a StatefulSet have no mark.
  for (const api::ObjectPtr& object : objects.items) keys.insert(annotation_in(object->json(), kApplicationMark));
  for (const auto& [key, one] : restored)
    if (!one.leftover.seed.empty() && TRY(application_named(client, key)).is_null()) keys.insert(key);
  for (const std::string& key : keys) {
    if (!is_application_key(key) || saved.contains(key)) continue;
    TRY(releases.unlock());
    leftovers[key] = seed_of(key, restored[key], releases).to_json();
  }
  return leftovers;
}

Status restore_leftover(client::AddOnContext& context, const std::string& ns, const Json& contents,
                        const std::string& key, SavedRelease saved) {
  RestoredRelease present = TRY(RestoredRelease::read(context.client, key));
  if (present.merged().seed == saved.seed) return {};
  const Json application = TRY(application_named(context.client, key));
  if (has_state_in(ns, Record::from_status(json::find(application, "status")), Release()) &&
      has_been_healthy(application))
    return restore_release(context, ns, contents, key, std::move(saved), /*is_own_backup=*/false);
  saved.has_lost_seed |= !application.is_null();  // Secrets that it has generated by now must keep their values.
  present.leftover = std::move(saved);
  return present.write_leftover(context.client);
}

// `in_git` has the keys of the objects that the current releases have.
Result<Json> detached_objects(client::Client& client, const std::string& ns, const std::set<std::string>& in_git) {
  Json detached = Json::array();
  if (ns == kAdministratorsNamespace) return detached;
  for (const auto& [gvr, kind] : {std::pair(api::kSecrets, "Secret"), std::pair(api::kConfigMaps, "ConfigMap")}) {
    const api::List objects = TRY(client.list(gvr, ns));
    for (const api::ObjectPtr& stored : objects.items) {
      const Json object = stored->json();
      const std::string key = ObjectId{"v1", kind, ns, stored->meta().name}.key();
      if (!annotation_in(object, kApplicationMark).empty() && annotation_in(object, kHookRun).empty() &&
          !in_git.contains(key))
        detached.push_back(key);
    }
  }
  return detached;
}

Result<std::string> cluster_uid_for_backups(client::Client& client) {
  const api::ObjectPtr system = TRY(client.get(api::kNamespaces, "", kAdministratorsNamespace));
  return system->meta().uid;
}

Result<bool> is_of_same_namespace(client::Client& client, const std::string& ns, const Json& contents) {
  const api::ObjectPtr space = TRY(client.get(api::kNamespaces, "", ns));
  return space->meta().uid == json::str(contents, {"namespace", "metadata", "uid"});
}

// Backups of earlier versions do not name their cluster.
Result<bool> is_of_same_cluster(client::Client& client, const std::string& ns, const Json& contents) {
  const std::string cluster = TRY(cluster_uid_for_backups(client));
  if (cluster == json::str(contents, {"releases", kWholeSite, "cluster"})) return true;
  return is_of_same_namespace(client, ns, contents);
}

// Forgets the former Applications that this machine has installed or renamed. The others go into its backups.
Result<FormerSite> unsettled_former_site(client::Client& client, const api::List& applications,
                                         const std::vector<RestoredRelease>& restored) {
  FormerSite former = TRY(FormerSite::read(client));
  FormerSite settled;
  for (const api::ObjectPtr& application : applications.items)
    if (has_been_healthy(application->json()))
      settled.applications.insert(former.applications.extract(application->key()));
  for (const RestoredRelease& one : restored)
    if (one.merged().has_successor) settled.applications.insert(former.applications.extract(one.application));
  TRY(settled.remove_from_stored(client));
  return former;
}

Result<Json> describe_whole_site(client::Client& client, const std::string& ns, const FormerSite& site) {
  Json whole;
  whole["applications"] = site.to_json();
  whole["cluster"] = TRY(cluster_uid_for_backups(client));
  whole["namespacesWithoutBackups"] = TRY(namespaces_without_backups(client, ns));
  return whole;
}

}  // namespace

Result<Json> save_releases(client::AddOnContext& context, const std::string& ns) {
  api::List applications;
  if (context.catalog.find(applications_gvr())) applications = TRY(context.client.list(applications_gvr(), ""));
  Json saved = Json::object();
  std::map<std::string, RestoredRelease> restored;
  // This machine may fail too, before its Applications have continued what was restored.
  const std::vector<RestoredRelease> listed = TRY(RestoredRelease::list(context.client));
  for (const RestoredRelease& one : listed) {
    restored[one.application] = one;
    if (!one.adopter.empty() || !one.by_namespace.contains(ns)) continue;
    // Its Application may come much later, and must not install itself over restored data then.
    if (!is_abandoned_release(one, applications, context.clock.now()) ||
        may_have_restored_volumes(context.client, one) || !one.expire(context.client))
      saved[one.application] = one.by_namespace.at(ns).to_json();
  }
  FormerSite site = TRY(unsettled_former_site(context.client, applications, listed));
  ReleaseStore releases(context);
  std::set<std::string> in_git;
  for (const api::ObjectPtr& application : applications.items) {
    const std::string key = application->key();
    const Record record = Record::from_status(json::find(application->json(), "status"));
    if (record.current.empty()) continue;
    TRY(releases.unlock());
    const Result<Release> release = releases.load(application->meta().uid, record.current);
    if (release) in_git.merge(object_keys(*release));
    std::set<std::string>& runs_in = site.applications[key];
    if (release)
      for (const ObjectId& run : first_runs(*release)) runs_in.insert(run.ns);
    if (saved.contains(key) && record.healthy.empty()) continue;
    if (const auto own = saved_release_of(*application, release, ns, restored[key], releases))
      saved[key] = own->to_json();
  }
  saved[kWholeSite] = TRY(describe_whole_site(context.client, ns, site));
  saved[kWholeSite][kLeftovers] = TRY(leftovers_of(context.client, releases, ns, saved, restored));
  saved[kWholeSite][kDetached] = TRY(detached_objects(context.client, ns, in_git));
  return saved;
}

bool is_release_state(const Json& object, const Json& contents) {
  const std::string type = json::str(object, "type"), application = annotation_in(object, kApplicationMark);
  if (!is_restorable_secret(object))
    return is_filled_config_map(object, contents) || may_be_missing_from_upgrades(object, contents);
  // Nothing restores the objects of a release that only Helm manages, so its records would be untrue.
  if (type.starts_with("helm.sh/")) return json::find(object, {"metadata", "labels"}).contains("skerry.io/writer");
  if (application.empty()) return false;
  if (json::find(contents, {"releases", kWholeSite, kLeftovers}).contains(application)) return true;
  return !contents.contains("releases") || !keys_of_other_managers(object).empty() ||
         SavedRelease::from_json(json::find(contents, {"releases", application})).may_generate_secrets;
}

Status announce_restore(client::Client& client, const std::string& ns, const Json& contents) {
  if (TRY(is_of_same_cluster(client, ns, contents))) return {};
  return FormerSite::in_backup(ns, contents).add_to_stored(client);
}

Status restore_releases(client::AddOnContext& context, const std::string& ns, const Json& contents) {
  const bool is_own_backup = TRY(is_of_same_namespace(context.client, ns, contents));
  for (const auto& [key, saved] : releases_in_backup(contents))
    if (is_application_key(key)) TRY(restore_release(context, ns, contents, key, saved, is_own_backup));
  if (TRY(is_of_same_cluster(context.client, ns, contents))) return {};
  for (const auto& item : json::object_or_empty(json::find(contents, {"releases", kWholeSite, kLeftovers})).items())
    if (is_application_key(item.key()))
      TRY(restore_leftover(context, ns, contents, item.key(), SavedRelease::from_json(item.value())));
  return {};
}

Status decline_restore(client::Client& client, const std::string& ns) {
  Json data{{health::kExpectedNamespaceKey + ns, nullptr}};
  if (TRY(data_of_site_map(client, health::kFormerSiteMap)).contains(health::kUnlistedClaimsKey))
    data[health::kReportedNamespaceKey + ns] = ns;
  return merge_into_site_map(client, health::kFormerSiteMap, data);
}

Status note_restore_not_undone(client::Client& client, const std::string& ns) {
  const std::vector<RestoredRelease> restored = TRY(RestoredRelease::list(client));
  if (std::ranges::none_of(restored, [&](const RestoredRelease& one) { return one.by_namespace.contains(ns); }))
    return {};
  return merge_into_site_map(
      client, health::kNotRestoredMap,
      json::object_of(ns + ".secrets",
                      "Secrets in namespace " + ns + " may have the values of a restore that was given up"));
}

Status review_restore(client::Client& client, const std::string& ns, const Json& contents, WallTime newest_foreign) {
  const bool is_foreign = !TRY(is_of_same_cluster(client, ns, contents));
  if (is_foreign)
    TRY(note_lost_claims(client,
                         json::strings(json::find(contents, {"releases", kWholeSite, "namespacesWithoutBackups"}))));
  if (is_foreign) TRY(note_missing_backup(client, ns, newest_foreign));
  if (is_foreign) TRY(note_lost_keys(client, ns, refill_config_maps(client, ns, contents)));
  return note_restore_gaps(client, ns, contents, is_foreign);
}

}  // namespace skerry::gitops
