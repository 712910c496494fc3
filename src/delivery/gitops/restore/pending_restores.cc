#include "delivery/gitops/restore/pending_restores.h"

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/restore/former_site.h"
#include "delivery/gitops/restore/site_maps.h"
#include "kube/api/site_backups.h"

namespace skerry::gitops {
namespace {

Status create_unless_present(client::Client& client, const api::Gvr& gvr, const std::string& ns, Json object) {
  const auto created = client.create(gvr, ns, std::move(object));
  return created || created.error().is(Reason::kAlreadyExists) ? Status() : created.error();
}

Status create_temporary_schedule(client::Client& client, const std::string& ns) {
  Json space;
  space["metadata"]["name"] = ns;
  TRY(create_unless_present(client, api::kNamespaces, "", std::move(space)));
  Json schedule = {{"apiVersion", api::site_backups::schedules().api_version()}, {"kind", "BackupSchedule"}};
  schedule["metadata"]["name"] = api::site_backups::kTemporaryName;
  schedule["metadata"]["labels"][api::site_backups::kTemporaryLabel] = "true";
  schedule["spec"] = {{"schedule", "0 0 * * *"}, {"suspend", true}};
  return create_unless_present(client, api::site_backups::schedules(), ns, std::move(schedule));
}

// Otherwise a namespace that is deleted and created again would get a temporary schedule.
Status forget_discovered(client::Client& client, const std::string& ns) {
  return merge_into_site_map(client, api::site_backups::kDiscoveredMap, Json{{ns, nullptr}});
}

Result<std::set<std::string>> discovered_namespaces(client::Client& client) {
  const Json in_bucket = TRY(data_of_site_map(client, api::site_backups::kDiscoveredMap));
  std::set<std::string> namespaces;
  for (const auto& item : json::object_or_empty(in_bucket).items()) namespaces.insert(item.key());
  namespaces.erase(api::site_backups::kDiscoveryPending);
  return namespaces;
}

bool has_backup_to_restore(const Json& schedule) {
  const Json& status = json::find(schedule, "status");
  const std::string state = json::str(status, "state"), request = annotation_in(schedule, "skerry.io/restore");
  const bool is_requested = !request.empty() && request != json::str(status, "handledRestore");
  return state == "Restoring" || (state == "RestoreRequired" && (is_requested || !json::boolean(status, "checked")));
}

Result<std::string> pending_restore_of(client::Client& client, const std::string& ns, bool is_expected) {
  const auto schedules = client.list(api::site_backups::schedules(), ns);
  if (!schedules && schedules.error().is(Reason::kNotFound) && !is_expected) return std::string();
  if (!schedules) return schedules.error();
  const std::string waiting = "the namespace " + ns + " may have a backup to restore first";
  if (schedules->items.empty() && is_expected) {
    TRY(create_temporary_schedule(client, ns));
    return waiting;
  }
  std::string pending;
  for (const api::ObjectPtr& schedule : schedules->items) {
    const Json status = json::find(schedule->json(), "status");
    if (json::boolean(status, "checked")) return std::string();
    // At a site, it is invalid on a replacement machine that lacks the bucket's settings.
    if (is_expected || json::str(status, "state") != "Invalid")
      pending = waiting + ": BackupSchedule " + schedule->meta().name + ": " +
                json::str(status, "message", "it has not checked the bucket yet");
  }
  return pending;
}

}  // namespace

Result<std::string> pending_restore(client::Client& client, const std::set<std::string>& namespaces) {
  if (namespaces.empty()) return std::string();
  const Json in_bundle = TRY(data_of_site_map(client, api::site_backups::kNamespacesMap));
  const Json in_bucket = TRY(data_of_site_map(client, api::site_backups::kDiscoveredMap));
  std::string first;
  for (const std::string& ns : namespaces) {
    std::string pending = TRY(pending_restore_of(client, ns, in_bundle.contains(ns) || in_bucket.contains(ns)));
    if (pending.empty() && in_bucket.contains(ns)) TRY(forget_discovered(client, ns));
    if (first.empty()) first = std::move(pending);
  }
  if (!first.empty()) return first;
  return restore_in_progress(client, namespaces);
}

Result<std::string> restore_in_progress(client::Client& client, const std::set<std::string>& namespaces) {
  for (const std::string& ns : namespaces) {
    const auto schedules = client.list(api::site_backups::schedules(), ns);
    if (!schedules && schedules.error().is(Reason::kNotFound)) break;
    if (!schedules) return schedules.error();
    for (const api::ObjectPtr& schedule : schedules->items)
      if (has_backup_to_restore(schedule->json()))
        return "the namespace " + ns + " has a backup to restore first: BackupSchedule " + schedule->meta().name +
               ": " + json::str(schedule->json(), {"status", "message"});
  }
  return std::string();
}

Result<std::string> pending_discovery(client::Client& client) {
  const Json found = TRY(data_of_site_map(client, api::site_backups::kDiscoveredMap));
  return std::string(
      found.contains(api::site_backups::kDiscoveryPending) ? "the site is looking for backups in its bucket" : "");
}

// The bucket may also have namespaces that Git dropped long ago, which must not be restored.
Result<UnreadBackups> unread_backups(client::Client& client) {
  const std::set<std::string> in_bucket = TRY(discovered_namespaces(client));
  if (in_bucket.empty()) return UnreadBackups();
  const Json in_bundle = TRY(data_of_site_map(client, api::site_backups::kNamespacesMap));
  const FormerSite former = TRY(FormerSite::read(client));
  std::set<std::string> wanted;
  for (const std::string& ns : in_bucket) {
    if (former.namespaces.contains(ns)) continue;
    const auto schedules = client.list(api::site_backups::schedules(), ns);
    if (in_bundle.contains(ns) || (schedules && !schedules->items.empty())) wanted.insert(ns);
  }
  std::string pending = TRY(pending_restore(client, wanted));
  return UnreadBackups{std::move(pending), wanted.empty() && former.namespaces.empty()};
}

Status start_missed_restores(client::Client& client) {
  const api::List applications = TRY(client.list(applications_gvr()));
  std::set<std::string> in_use;
  for (const api::ObjectPtr& stored : applications.items) {
    const Json status = json::find(stored->json(), "status");
    for (const Json& entry : json::list_of(status, "objects")) in_use.insert(ObjectId::from_entry(entry).ns);
  }
  if (const auto schedules = client.list(api::site_backups::schedules()))
    for (const api::ObjectPtr& schedule : schedules->items) in_use.insert(schedule->meta().ns);
  std::set<std::string> missed = TRY(discovered_namespaces(client));
  std::erase_if(missed, [&](const std::string& ns) { return !in_use.contains(ns); });
  TRY(pending_restore(client, missed));
  return {};
}

}  // namespace skerry::gitops
