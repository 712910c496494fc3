// Whether the namespaces of a release that is about to be installed have yet to be restored.
#pragma once

#include <set>
#include <string>

#include "kube/client/client.h"

namespace skerry::gitops {

// Returns what to wait for, or an empty text. A namespace is pending until one of its BackupSchedules has checked the
// bucket. If the site's bundle has a schedule that is not applied yet, this creates the namespace and a temporary
// schedule, because the Application with the real one may depend on the caller.
Result<std::string> pending_restore(client::Client& client, const std::set<std::string>& namespaces);

}  // namespace skerry::gitops
