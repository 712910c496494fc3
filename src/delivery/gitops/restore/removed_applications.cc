#include "delivery/gitops/restore/removed_applications.h"

#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/restore/former_site.h"
#include "delivery/gitops/restore/install_hooks.h"
#include "delivery/gitops/restore/site_maps.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {
namespace {

constexpr char kRemovalsMap[] = "removed-applications";
constexpr size_t kMostRemovalBytes = 128 << 10;

std::string removal_key(const std::string& application) { return tree::digest_of(application).substr(0, 32); }

// Null if there is none.
Json removal_in(const Json& stored, const std::string& key) {
  return json::parse_json(json::str(stored, key)).value_or(Json());
}

// The oldest make room for it.
Status store_removal(client::Client& client, const Json& stored, const std::string& key, Json removal) {
  std::multimap<int64_t, std::string, std::greater<>> newest_first;
  for (const auto& item : json::object_or_empty(stored).items())
    if (item.key() != key) newest_first.emplace(json::integer(removal_in(stored, item.key()), "number"), item.key());
  removal["number"] = newest_first.empty() ? 1 : std::min<int64_t>(newest_first.begin()->first, INT64_MAX - 1) + 1;
  Json changes;
  changes[key] = json::dump(removal);
  size_t bytes = 0;
  for (const auto& entry : newest_first) {
    bytes += entry.second.size() + json::str(stored, entry.second).size();
    if (bytes > kMostRemovalBytes) changes[entry.second] = nullptr;
  }
  return merge_into_site_map(client, kRemovalsMap, changes, /*is_restore_state=*/false);
}

// It has a key, because secret values may have gone into the text.
std::string removal_digest(const ReleaseStore& releases, const std::string& text) {
  return releases.digest(text).substr(0, 16);
}

void describe_removed_release(Json& removal, const Record& record, const Release& release,
                              const ReleaseStore& releases) {
  removal["inputs"] = removal_digest(releases, json::str(release.provenance, "inputs", "unknown"));
  removal["objects"] = removal_digest(releases, objects_digest(release));
  for (const Release::Item& item : release.items) {
    for (const std::string& moment : item.hooks)
      if (moment.ends_with("-delete") && runs_to_completion(item.id)) removal["deleteHooks"] = true;
    if (!is_ordinary_job(item)) continue;
    const std::optional<Health> result = record.jobs.find(releases.digest(item.text));
    const bool has_completed = result ? result->state == Health::kHealthy : record.current != record.healthy;
    removal["jobs"][item.id.key()] = has_completed ? removal_digest(releases, job_template_digest(item)) : "";
  }
}

void collect_claim_names(const Json& value, std::set<std::string>& names) {
  if (!value.is_structured()) return;
  if (std::string name = json::str(value, {"persistentVolumeClaim", "claimName"}); !name.empty())
    names.insert(std::move(name));
  for (const Json& member : value) collect_claim_names(member, names);
}

// A claim that cannot be read may have data.
bool may_have_any_claim(Account& account, const std::string& ns, const std::set<std::string>& names) {
  return std::ranges::any_of(names, [&](const std::string& name) {
    const Result<Json> live = account.get({"v1", "PersistentVolumeClaim", ns, name});
    return !live || (!live->is_null() && !is_being_deleted(*live));
  });
}

// Whether it still has an object that an uninstallation deletes, as after a rename. Then no delete hook has undone it.
bool has_outlived_application(Account& account, const Release& release) {
  return std::ranges::any_of(release.items, [&](const Release::Item& item) {
    // The returning Application has created its Namespaces, CRDs and schedules by now.
    if (!item.hooks.empty() || item.id.is_foundation() || item.id.is("skerry.io", "BackupSchedule")) return false;
    const Json live = account.get(item.id).value_or(Json());
    return !annotation_in(live, kApplicationMark).empty() && !is_kept(live) && !is_being_deleted(live);
  });
}

// Skerry keeps these claims. A chart that keeps its claims itself expects to be installed on them again.
bool loses_claims_in_helm(const Release::Item& item) {
  const bool is_claim = item.id.is("", "PersistentVolumeClaim");
  if (!item.hooks.empty() || (!is_claim && !item.id.is("apps", "StatefulSet"))) return false;
  const Json object = item.object();
  return annotation_in(object, "helm.sh/resource-policy").empty() && (is_claim || is_kept(object));
}

ReturnFacts facts_of_return(Account& account, const Release& release, const Json& removal) {
  ReturnFacts facts{
      .is_recorded = removal.contains("installed"),
      .was_installed = json::boolean(removal, "installed"),
      .had_delete_hooks = json::boolean(removal, "deleteHooks") && !has_outlived_application(account, release)};
  for (const Release::Item& item : release.items) {
    if (item.id.ns.empty()) continue;
    const Json object = item.object();
    const std::set<std::string> defined = claims_defined_by(item.id, object);
    std::set<std::string> mounted;
    collect_claim_names(object, mounted);
    facts.defines_claims |= !defined.empty();
    facts.has_own_claim |= may_have_any_claim(account, item.id.ns, defined);
    facts.has_other_claim |= may_have_any_claim(account, item.id.ns, mounted);
  }
  return facts;
}

SavedRelease release_before_removal(const Json& removal, const Release& release, const ReleaseStore& releases) {
  const std::string inputs = json::str(release.provenance, "inputs");
  const bool is_same = json::str(removal, "inputs") == removal_digest(releases, inputs) ||
                       json::str(removal, "objects") == removal_digest(releases, objects_digest(release));
  SavedRelease saved{
      .inputs = is_same ? inputs : "", .lists_all_jobs = true, .lacks_workloads = true, .was_removed = true};
  for (const Release::Item& item : release.items) {
    if (!is_ordinary_job(item)) continue;
    // A chart may render a Job only for an installation, or name it after the revision.
    const std::string ran = json::str(json::find(removal, "jobs"), item.id.key(), "under another name");
    if (is_same ? !ran.empty() : ran == removal_digest(releases, job_template_digest(item)))
      saved.jobs.try_emplace(item.id.key());
  }
  return saved;
}

Status continue_after_removal(client::Client& client, RestoredRelease& own, const Release& release,
                              SavedRelease saved) {
  const SavedRelease inherited = own.merged();
  saved.seed = inherited.seed;
  saved.has_lost_seed = inherited.has_lost_seed;
  for (const std::string& ns : namespaces_with_state(release)) own.by_namespace.try_emplace(ns);
  for (auto& entry : own.by_namespace) entry.second = saved;
  own.adopter.clear();
  return own.write(client);
}

FormerSite former_site_with(const std::string& application) {
  FormerSite site;
  site.applications.try_emplace(application);
  return site;
}

Status ask_after_removal(client::Client& client, RestoredRelease& own) {
  if (own.is_adopted()) TRY(own.expire(client));
  own = TRY(RestoredRelease::read(client, own.application));
  return former_site_with(own.application).add_to_stored(client);
}

}  // namespace

WayToReturn way_to_return(const ReturnFacts& facts) {
  if (!facts.is_recorded)
    return facts.has_own_claim || facts.has_taken_commit ? WayToReturn::kAsk : WayToReturn::kInstall;
  if (!facts.was_installed) return WayToReturn::kInstall;
  if (facts.has_own_claim) return WayToReturn::kContinue;
  // Its own data is gone, so it may need its install hooks, but they can reach other data over the network.
  if (facts.defines_claims) return WayToReturn::kAsk;
  return facts.had_delete_hooks && !facts.has_other_claim ? WayToReturn::kAsk : WayToReturn::kContinue;
}

bool needs_secrets_for_claims(client::Client& client, Account& account, const std::string& application,
                              const Release& release) {
  const Result<RestoredRelease> restored = RestoredRelease::read(client, application);
  const bool may_have_lost_seed = release.has_chart_files() && (!restored || restored->merged().has_lost_seed);
  if (!may_have_lost_seed && !(release.looked_up && release.secretive)) return false;
  const ReturnFacts facts = facts_of_return(account, release, Json());
  return facts.has_own_claim || facts.has_other_claim;
}

bool may_have_claims_in(Account& account, const std::string& ns) {
  const Result<api::List> claims = account.client().list(api::kPersistentVolumeClaims, ns);
  return !claims || std::ranges::any_of(claims->items, [](const auto& claim) { return !claim->meta().deleting; });
}

bool may_stay_with_claim(const Json& object) {
  return is_restorable_secret(object) && annotation_in(object, "skerry.io/prune") != "true";
}

Status remember_removal(client::Client& client, ReleaseStore& releases, const Json& application) {
  const Record record = Record::from_status(json::find(application, "status"));
  if (record.current.empty() || record.occasion == "delete" || record.occasion == kUndo) return {};
  const ObjectId id = ObjectId::of(application);
  const std::string uid = json::str(application, {"metadata", "uid"}), name = api::make_key(id.ns, id.name);
  const Json stored = TRY(data_of_site_map(client, kRemovalsMap));
  const Json earlier = removal_in(stored, removal_key(name));
  const bool was_installed = !record.healthy.empty() || record.occasion != "install";
  if (json::str(earlier, "uid") == uid) return {};
  TRY(releases.unlock());
  const Result<Release> release = releases.load(uid, record.healthy.empty() ? record.current : record.healthy);
  // In both cases, what is known about its predecessor still holds.
  if (!was_installed && release && record.step < steps_before_restore(*release)) return {};
  if (was_installed && record.healthy.empty() && json::boolean(earlier, "installed")) return {};

  Json removal = {{"uid", uid}, {"installed", was_installed}};
  if (release && !record.healthy.empty()) describe_removed_release(removal, record, *release, releases);
  if (release && release->has_chart_files())
    removal.update({{"name", name}, {"namespaces", namespaces_with_state(*release)}});
  TRY(store_removal(client, stored, removal_key(name), std::move(removal)));
  return record.healthy.empty() ? Status() : former_site_with(name).remove_from_stored(client);
}

Result<std::set<std::string>> removed_charts_in(client::Client& client, const std::string& ns) {
  const Json stored = TRY(data_of_site_map(client, kRemovalsMap));
  std::set<std::string> keys;
  for (const auto& item : json::object_or_empty(stored).items())
    if (const Json removal = removal_in(stored, item.key());
        std::ranges::count(json::strings(json::find(removal, "namespaces")), ns) > 0)
      keys.insert(json::str(removal, "name"));
  return keys;
}

Status prepare_return(client::Client& client, Account& account, const ReleaseStore& releases, const std::string& uid,
                      const Release& release, bool has_taken_commit, RestoredRelease& own) {
  if (own.is_for(uid) || std::ranges::none_of(release.items, runs_to_completion, &Release::Item::id)) return {};
  const Json stored = TRY(data_of_site_map(client, kRemovalsMap));
  Json removal = json::object_or_empty(removal_in(stored, removal_key(own.application)));
  if (json::str(removal, "installs") == uid) return {};
  if (json::str(removal, "asks") == uid) return ask_after_removal(client, own);
  ReturnFacts facts = facts_of_return(account, release, removal);
  facts.has_taken_commit = has_taken_commit;
  const WayToReturn way = way_to_return(facts);
  if (way == WayToReturn::kContinue)
    return continue_after_removal(client, own, release, release_before_removal(removal, release, releases));
  if (way == WayToReturn::kAsk) TRY(ask_after_removal(client, own));
  // After a crash, the claims that it is about to create would look like its former ones.
  removal[way == WayToReturn::kAsk ? "asks" : "installs"] = uid;
  return store_removal(client, stored, removal_key(own.application), std::move(removal));
}

Status prepare_reinstallation(client::Client& client, Account& account, const ReleaseStore& releases,
                              const std::string& uid, const Release& release, RestoredRelease& own) {
  if (own.is_for(uid) || !initializes_at_install(release) || std::ranges::none_of(release.items, loses_claims_in_helm))
    return {};
  for (const Release::Item& item : release.items) {
    if (!loses_claims_in_helm(item)) continue;
    const Json live = TRY(account.get(item.id));
    if (account.owns(live) && !is_being_deleted(live))
      return prepare_return(client, account, releases, uid, release, /*has_taken_commit=*/false, own);
  }
  const Json stored = TRY(data_of_site_map(client, kRemovalsMap));
  Json removal = json::object_or_empty(removal_in(stored, removal_key(own.application)));
  if (std::exchange(removal["installs"], uid) == uid) return {};
  return store_removal(client, stored, removal_key(own.application), std::move(removal));
}

}  // namespace skerry::gitops
