#include "delivery/gitops/restore/restore_gaps.h"

#include <algorithm>

#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/restore/former_site.h"
#include "delivery/gitops/restore/restored_secrets.h"
#include "delivery/gitops/restore/site_maps.h"
#include "delivery/gitops/sources/sources.h"
#include "kube/api/site_backups.h"
#include "kube/health/storage.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMostNamesInGap = 20;
constexpr char kLastBackupKey[] = "last-backup.";

// Null if there are no names, which removes what an earlier restore has noted.
Json gap_clause(const std::string& ns, const char* what, std::vector<std::string> names) {
  if (names.empty()) return nullptr;
  const char* more = names.size() > kMostNamesInGap ? " and more" : "";
  names.resize(std::min(names.size(), kMostNamesInGap));
  return "in namespace " + ns + ", " + what + ": " + join(names, ", ") + more;
}

// A colon after "Secret" would make `skerry status` hide the name.
std::string object_gap_clause(const ObjectId& id, const char* what) {
  return "in namespace " + id.ns + ", " + what + " the " + id.kind + " " + id.name;
}

std::string key_of_object_gap(const ObjectId& id) {
  return id.ns + "." + to_lower(id.kind) + "." + tree::digest_of(id.name).substr(0, 12);
}

// The claim of an ephemeral volume belongs to its pod.
bool is_claim_with_data(const Json& claim) {
  const std::string phase = json::str(claim, {"status", "phase"});
  return (phase == "Bound" || phase == "Lost") &&
         std::ranges::none_of(json::list_of(json::find(claim, "metadata"), "ownerReferences"),
                              [](const Json& owner) { return json::str(owner, "kind") == "Pod"; });
}

// That includes a claim that was being deleted, because its pod may have gone on using it.
std::vector<std::string> claims_without_volumes(const Json& contents) {
  std::vector<std::string> names;
  for (const Json& object : json::list_of(contents, "objects"))
    if (const ObjectId id = ObjectId::of(object); id.is("", "PersistentVolumeClaim") && is_claim_with_data(object))
      names.push_back(id.name);
  for (const Json& volume : json::list_of(contents, "volumes")) std::erase(names, json::str(volume, "claim"));
  return names;
}

// The hub, each backup and each Application may tell of the same loss. It is reported once, so an acceptance lasts.
Status note_claims_without_backup(client::Client& client, const Json& known,
                                  const std::vector<std::string>& namespaces) {
  const Json in_bucket = TRY(data_of_site_map(client, api::site_backups::kDiscoveredMap));
  Json gaps, reported;
  for (const std::string& ns : namespaces) {
    const std::string key = health::kReportedNamespaceKey + ns;
    if (!is_dns_label(ns) || in_bucket.contains(ns) || known.contains(health::kRestoredNamespaceKey + ns) ||
        known.contains(key))
      continue;
    gaps[ns + ".claims"] = "the claims in namespace " + ns + " had no backup";
    reported[key] = ns;
  }
  TRY(merge_into_site_map(client, health::kNotRestoredMap, gaps));
  return merge_into_site_map(client, health::kFormerSiteMap, reported);
}

// The backup's schedules, if all were made by hand and the namespace has no other now.
Result<std::vector<std::string>> lost_schedules(client::Client& client, const std::string& ns, const Json& contents) {
  std::vector<std::string> names;
  const api::List present = TRY(client.list(api::site_backups::schedules(), ns));
  for (const api::ObjectPtr& schedule : present.items)
    if (schedule->meta().name != api::site_backups::kTemporaryName) return names;
  for (const Json& object : json::list_of(contents, "objects")) {
    const ObjectId id = ObjectId::of(object);
    if (!id.is("skerry.io", "BackupSchedule")) continue;
    if (!annotation_in(object, kApplicationMark).empty()) return std::vector<std::string>();
    names.push_back(id.name);
  }
  return names;
}

}  // namespace

Result<Json> namespaces_without_backups(client::Client& client, const std::string& ns) {
  const api::List claims = TRY(client.list(api::kPersistentVolumeClaims));
  const api::List schedules = TRY(client.list(api::site_backups::schedules()));
  std::set<std::string> found = namespaces_without_backups(claims.items, schedules.items);
  found.erase(ns);
  return Json(found);
}

std::set<std::string> namespaces_without_backups(const std::vector<api::ObjectPtr>& claims,
                                                 const std::vector<api::ObjectPtr>& schedules) {
  std::set<std::string> found;
  for (const api::ObjectPtr& claim : claims)
    if (!found.contains(claim->meta().ns) && !claim->meta().deleting && is_claim_with_data(claim->json()))
      found.insert(claim->meta().ns);
  for (const api::ObjectPtr& schedule : schedules)
    if (!json::str(schedule->json(), {"status", "lastSuccessTime"}).empty()) found.erase(schedule->meta().ns);
  return found;
}

Status note_lost_claims(client::Client& client, const std::vector<std::string>& namespaces) {
  const Json known = TRY(data_of_site_map(client, health::kFormerSiteMap));
  if (FormerSite::from_json(known).namespaces.empty()) return {};  // The machine has not been replaced.
  return note_claims_without_backup(client, known, namespaces);
}

Status inherit_lost_claims(client::Client& client, const std::vector<std::string>& without_backups,
                           const std::vector<std::string>& with_backups, const Json& backup_times, bool has_unlisted) {
  if (without_backups.empty() && with_backups.empty() && !has_unlisted) return {};
  // A cluster that has Sources from the hub has made that report itself, on another server or before a snapshot.
  const api::List sources = TRY(client.list(sources_gvr(), kAdministratorsNamespace));
  for (const api::ObjectPtr& source : sources.items)
    if (!annotation_in(source->json(), kExpectedRevision).empty()) return {};
  Json expected;
  for (const std::string& ns : with_backups) {
    if (!is_dns_label(ns)) continue;
    expected[health::kExpectedNamespaceKey + ns] = ns;
    if (backup_times.contains(ns)) expected[kLastBackupKey + ns] = json::str(backup_times, ns);
  }
  if (has_unlisted) expected[health::kUnlistedClaimsKey] = "true";
  TRY(merge_into_site_map(client, health::kFormerSiteMap, expected));
  return note_claims_without_backup(client, TRY(data_of_site_map(client, health::kFormerSiteMap)), without_backups);
}

Status note_missing_backup(client::Client& client, const std::string& ns, WallTime newest) {
  const std::string last = json::str(TRY(data_of_site_map(client, health::kFormerSiteMap)), kLastBackupKey + ns);
  if (last.empty()) return {};
  const bool is_missing = format_rfc3339(newest) < last;
  const Json gap =
      "in namespace " + ns + ", the backup of " + last + " is missing, and the newest is of " + format_rfc3339(newest);
  TRY(merge_into_site_map(client, health::kNotRestoredMap, Json{{ns + ".backup", is_missing ? gap : Json()}}));
  // Retention deletes that backup later.
  return is_missing ? Status()
                    : merge_into_site_map(client, health::kFormerSiteMap, Json{{kLastBackupKey + ns, nullptr}});
}

Status note_lost_keys(client::Client& client, const std::string& ns, std::vector<std::string> config_maps) {
  Json gaps;
  gaps[ns + ".configmaps"] = gap_clause(ns, "ConfigMaps lack keys of the backup", std::move(config_maps));
  return merge_into_site_map(client, health::kNotRestoredMap, gaps);
}

Status note_overwritten_keys(client::Client& client, Account& account, const ToolRules& rules,
                             const std::vector<const Release::Item*>& items) {
  const FormerSite former = TRY(FormerSite::read(client));
  Json gaps;
  for (const Release::Item* item : items) {
    const ObjectId& id = item->id;
    if (!former.namespaces.contains(id.ns)) continue;
    const auto live = client.get(id.is("", "Secret") ? api::kSecrets : api::kConfigMaps, id.ns, id.name);
    if (!live && !live.error().is(Reason::kNotFound)) return live.error();
    if (!live) continue;
    const Json manifest = item->object(), present = (*live)->json_to_show();
    const bool is_recreated = !item->hooks.empty() && hook_is_replaced(manifest, rules) && !is_kept(present);
    if (!overwrites_keys_of_others(manifest, present, is_recreated)) continue;
    if (item->hooks.empty()) {
      // The write may succeed although this dry run fails.
      const Result<Comparison> found = account.compare(*item, /*secretive=*/true, /*mend=*/false);
      if (found && found->verdict == Comparison::kSame) continue;
    }
    gaps[key_of_object_gap(id)] = object_gap_clause(id, "Git has replaced restored values in");
  }
  return merge_into_site_map(client, health::kNotRestoredMap, gaps);
}

Status note_kept_values(client::Client& client, const ObjectId& hook) {
  if (!TRY(FormerSite::read(client)).namespaces.contains(hook.ns)) return {};
  Json gaps;
  gaps[key_of_object_gap(hook)] = object_gap_clause(hook, "restored values differ from Git, and stay until you delete");
  return merge_into_site_map(client, health::kNotRestoredMap, gaps);
}

Status note_restore_gaps(client::Client& client, const std::string& ns, const Json& contents, bool is_foreign) {
  Json gaps;
  gaps[ns + ".secrets"] =
      gap_clause(ns, "Secrets differ from the backup", TRY(find_unrestored_secrets(client, ns, contents)));
  gaps[ns + ".schedules"] =
      gap_clause(ns, "BackupSchedules have to be created again", TRY(lost_schedules(client, ns, contents)));
  if (is_foreign) gaps[ns + ".claims"] = gap_clause(ns, "claims had no backup", claims_without_volumes(contents));
  return merge_into_site_map(client, health::kNotRestoredMap, gaps);
}

}  // namespace skerry::gitops
