// Connects BackupSchedules to the server's bucket, API and site name.
#pragma once

#include "app/server/add_on_table.h"
#include "delivery/gitops/part.h"

namespace skerry::app {

bool has_backup_repository(const Options& options);
AddOnRow backup_schedules_row(const Options& options, const Layout& layout);
// Part of the GitOps add-on, so that it begins before the first Application.
gitops::Guest discover_backups(const Options& options, const Layout& layout);

// The folder of this machine's scheduled backups, for commands, which may run while the server does not.
std::string own_backup_folder(const Options& options);

}  // namespace skerry::app
