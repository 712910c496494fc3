// Lists the bucket of a new site once, and publishes which namespaces have backups (kube/api/site_backups.h). So their
// Applications wait for the restore even if the hub does not know of their BackupSchedules.
#pragma once

#include "ops/backup/schedules/controller.h"

namespace skerry::backup {

// It must be made before Applications are reconciled. Null if there is nothing to discover. After a failure, each new
// object of `applications` causes another attempt, because it shows that the uplink works.
Result<std::unique_ptr<client::AddOn>> make_backup_discovery(client::AddOnContext& context,
                                                             const ScheduleSettings& settings, bool is_new_site,
                                                             const api::Gvr& applications);

}  // namespace skerry::backup
