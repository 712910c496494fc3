#include "delivery/gitops/restore/pending_restores.h"

#include "delivery/gitops/applications/names.h"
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

Result<std::string> pending_restore_of(client::Client& client, const std::string& ns, bool is_in_bundle) {
  const auto schedules = client.list(api::site_backups::schedules(), ns);
  if (!schedules && schedules.error().is(Reason::kNotFound) && !is_in_bundle) return std::string();
  if (!schedules) return schedules.error();
  const std::string waiting = "the namespace " + ns + " may have a backup to restore first";
  if (schedules->items.empty() && is_in_bundle) {
    TRY(create_temporary_schedule(client, ns));
    return waiting;
  }
  std::string pending;
  for (const api::ObjectPtr& schedule : schedules->items) {
    const Json status = json::find(schedule->json(), "status");
    if (json::boolean(status, "checked")) return std::string();
    // At a site, it is invalid on a replacement machine that lacks the bucket's settings.
    if (is_in_bundle || json::str(status, "state") != "Invalid")
      pending = waiting + ": BackupSchedule " + schedule->meta().name + ": " +
                json::str(status, "message", "it has not checked the bucket yet");
  }
  return pending;
}

}  // namespace

Result<std::string> pending_restore(client::Client& client, const std::set<std::string>& namespaces) {
  if (namespaces.empty()) return std::string();
  const auto map = client.get(api::kConfigMaps, kAdministratorsNamespace, api::site_backups::kNamespacesMap);
  if (!map && !map.error().is(Reason::kNotFound)) return map.error();
  const Json in_bundle = map ? json::find((*map)->json(), "data") : Json();
  std::string first;
  for (const std::string& ns : namespaces) {
    std::string pending = TRY(pending_restore_of(client, ns, in_bundle.contains(ns)));
    if (first.empty()) first = std::move(pending);
  }
  return first;
}

}  // namespace skerry::gitops
