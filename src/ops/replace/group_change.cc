#include "ops/replace/group_change.h"

#include <algorithm>

#include "kube/api/estate.h"
#include "kube/api/local_path.h"
#include "kube/api/node_backup_faults.h"
#include "kube/health/cluster.h"
#include "lib/base/strings.h"
#include "ops/replace/deed.h"
#include "ops/replace/registrar.h"

namespace skerry::estate {
namespace {

std::string replicated_claims(const api::List& volumes, const std::string& node) {
  std::vector<std::string> claims;
  for (const api::ObjectPtr& stored : volumes.items) {
    const Json volume = stored->json(), &claim = json::find(volume, {"spec", "claimRef"});
    if (json::str(volume, {"metadata", "annotations", api::estate::kReplicated}) == "true" &&
        api::local_path::node_of(volume) == node && !api::local_path::is_to_be_deleted(volume))
      claims.push_back(claim.is_object() ? "claim " + json::str(claim, "namespace") + "/" + json::str(claim, "name")
                                         : "volume " + stored->meta().name);
  }
  return join(claims, ", ");
}

bool lacks_data_of_its_backup(const Json& node) {
  const Json faults = health::node_backup_faults(node);
  return faults.contains(api::estate::fault::kOnlyCopy) || faults.contains(api::estate::fault::kSetAside);
}

}  // namespace

Result<std::vector<EndangeredBackup>> endangered_backups(client::Client& client, const GroupChange& change,
                                                         const std::function<bool(const std::string& node)>& responds) {
  Json members = Json::object();
  for (const std::string& name : change.nodes) members.update(TRY(stored_members(client, name)));
  const api::List volumes = TRY(client.list(api::kPersistentVolumes));
  std::vector<EndangeredBackup> endangered;
  for (const auto& member : members.items()) {
    const std::string &name = member.key(), claims = replicated_claims(volumes, name);
    const bool stays = !change.code.empty() && std::ranges::count(change.nodes, name) > 0;
    if (claims.empty() || (stays && json::str(member.value(), "key") == recovery_key(seed_of(change.code, name))))
      continue;
    const auto stored = client.get(api::kNodes, "", name);
    if (!stored && !stored.error().is(Reason::kNotFound)) return stored.error();
    const Json node = stored ? (*stored)->json() : Json();
    if (stored && json::str(node, {"metadata", "annotations", api::estate::kEnabled}).empty()) continue;
    // A node that is running carries its backup over to a new code.
    if (!stored || (!stays && lacks_data_of_its_backup(node)) || health::is_unreachable(node) || !responds(name))
      endangered.push_back({name, claims});
  }
  return endangered;
}

}  // namespace skerry::estate
