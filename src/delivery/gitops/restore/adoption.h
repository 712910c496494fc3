// What an Application does to its record and to the cluster when it continues a restored release.
#pragma once

#include "delivery/gitops/applications/account.h"
#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/restore/restored_release.h"

namespace skerry::gitops {

// For a restore that comes after the installation has begun. The earlier releases have other passwords, so no rollback
// may return to them.
void begin_again_for_restore(Record& record);
// Continues the numbers of the runs, and enters the restored Secrets that have left the Source, so they are pruned.
void continue_record(client::Client& client, Record& record, const RestoredRelease& restored, const Release& release);
// Values that come from Git replace those of the backup before the pods read them.
Status restart_with_restored_secrets(client::Client& client, Account& account, const RestoredRelease& restored,
                                     const Release& release);
// The last step, after the record has been saved.
Status mark_as_adopted(client::Client& client, RestoredRelease& restored, const Release& release,
                       const std::string& uid);

// Restored claims need them before the rest of the release is applied.
Status create_storage_classes(Account& account, const Release& release);
// Creates what install hooks would have left, and the workloads of the backup if an upgrade hook may need them.
// Returns those workloads.
Result<std::vector<Json>> create_what_hooks_expect(Account& account, const Release& release, const ToolRules& rules,
                                                   const SavedRelease& saved, bool is_upgrade);

}  // namespace skerry::gitops
