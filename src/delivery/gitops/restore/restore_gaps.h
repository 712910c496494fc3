// Records what restores have not brought back. The health model reports it as RestoreIncomplete until a user deletes
// the record, or another restore closes the gap.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/applications/account.h"
#include "kube/client/client.h"

namespace skerry::gitops {

// For a backup of `ns`: the other namespaces that have bound claims, but no scheduled backup.
Result<Json> namespaces_without_backups(client::Client& client, const std::string& ns);
std::set<std::string> namespaces_without_backups(const std::vector<api::ObjectPtr>& claims,
                                                 const std::vector<api::ObjectPtr>& schedules);
// Notes that their claims are lost, unless the bucket has backups of them after all.
Status note_lost_claims(client::Client& client, const std::vector<std::string>& namespaces);
// For the namespaces in the last report that the hub has from the former machine. With `has_unlisted`, other
// namespaces may have had claims too.
Status inherit_lost_claims(client::Client& client, const std::vector<std::string>& without_backups,
                           const std::vector<std::string>& with_backups, const Json& backup_times, bool has_unlisted);
// Compares the newest backup of other machines in the repository with the last one in that report.
Status note_missing_backup(client::Client& client, const std::string& ns, WallTime newest);
Status note_lost_keys(client::Client& client, const std::string& ns, std::vector<std::string> config_maps);
// Notes the restored values that programs wrote, and that applying these ConfigMaps and Secrets will replace.
Status note_overwritten_keys(client::Client& client, Account& account, const ToolRules& rules,
                             const std::vector<const Release::Item*>& items);
// Notes that a hook has restored values instead of those of its manifest.
Status note_kept_values(client::Client& client, const ObjectId& hook);
// Compares the namespace with a backup.json. With `is_foreign`, another cluster has made the backup.
Status note_restore_gaps(client::Client& client, const std::string& ns, const Json& contents, bool is_foreign);

}  // namespace skerry::gitops
