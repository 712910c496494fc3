#include "ops/replace/group_change.h"

#include <algorithm>

#include "kube/api/estate.h"
#include "kube/api/local_path.h"
#include "kube/api/node_backup_faults.h"
#include "kube/api/pod.h"
#include "ops/replace/deed.h"
#include "ops/replace/registrar.h"

namespace skerry::estate {
namespace {

bool has_replicated_volume(const api::List& volumes, const std::string& node) {
  return std::ranges::any_of(volumes.items, [&](const api::ObjectPtr& stored) {
    const Json volume = stored->json();
    return json::str(volume, {"metadata", "annotations", api::estate::kReplicated}) == "true" &&
           api::local_path::node_of(volume) == node && !api::local_path::is_to_be_deleted(volume);
  });
}

bool lacks_data_of_its_backup(const Json& node) {
  const Json report =
      json::parse_json(json::str(node, {"metadata", "annotations", api::estate::kFaults})).value_or(Json());
  const Json& faults = json::find(report, "faults");
  return faults.contains(api::estate::fault::kOnlyCopy) || faults.contains(api::estate::fault::kSetAside);
}

Error endangered_backup(const std::string& node, const GroupChange& change) {
  const std::string remedy = change.code.empty() ? "" : ", or name it and pass the current code with --code-file";
  return Error(Reason::kConflict, "the backup of node " + node +
                                      " may have the only copy of its volumes, and this would give it up. Recover or "
                                      "replace that node first" +
                                      remedy + ". To continue anyway, add --force");
}

}  // namespace

Status check_group_change(client::Client& client, const GroupChange& change,
                          const std::function<bool(const std::string& node)>& responds) {
  Json members = Json::object();
  for (const std::string& name : change.nodes) members.update(TRY(stored_members(client, name)));
  const api::List volumes = TRY(client.list(api::kPersistentVolumes));
  for (const auto& member : members.items()) {
    const std::string& name = member.key();
    const bool is_named = std::ranges::count(change.nodes, name) > 0;
    // Disabling only that node is how a user gives its backup up.
    const bool disables = change.code.empty();
    if (is_named && (disables ? change.nodes.size() == 1
                              : json::str(member.value(), "key") == recovery_key(seed_of(change.code, name))))
      continue;
    if (!has_replicated_volume(volumes, name)) continue;
    const auto stored = client.get(api::kNodes, "", name);
    if (!stored) return stored.error().is(Reason::kNotFound) ? endangered_backup(name, change) : stored.error();
    const Json node = (*stored)->json();
    if (json::str(node, {"metadata", "annotations", api::estate::kEnabled}).empty()) continue;
    // A node that is running carries its backup over to a new code.
    if (((!is_named || disables) && lacks_data_of_its_backup(node)) ||
        json::str(api::find_condition(node, "Ready"), "status") == "Unknown" || !responds(name))
      return endangered_backup(name, change);
  }
  return {};
}

}  // namespace skerry::estate
