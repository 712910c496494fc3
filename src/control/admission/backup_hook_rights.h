#pragma once

#include "control/admission/plugin.h"
#include "kube/auth/authorizer.h"

namespace skerry::admission {

// A BackupSchedule runs hooks with the server's rights, so the user who turns them on must be allowed to exec in all
// pods of its namespace.
std::unique_ptr<Plugin> make_backup_hook_rights(const auth::Authorizer& authorizer);

}  // namespace skerry::admission
