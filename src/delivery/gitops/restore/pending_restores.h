// Whether the namespaces of a release that is being installed have yet to be restored. Each function returns what to
// wait for, or an empty text.
#pragma once

#include <set>
#include <string>

#include "kube/client/client.h"

namespace skerry::gitops {

// A namespace is pending until one of its BackupSchedules has checked the bucket. If it has none yet, but the site's
// bundle has one or the bucket has backups, this creates the namespace and a temporary schedule, because the
// Application with the real one may depend on the caller.
Result<std::string> pending_restore(client::Client& client, const std::set<std::string>& namespaces);
// A schedule has a backup that it is restoring, or is going to restore.
Result<std::string> restore_in_progress(client::Client& client, const std::set<std::string>& namespaces);
// A new site has not listed its bucket yet.
Result<std::string> pending_discovery(client::Client& client);

}  // namespace skerry::gitops
