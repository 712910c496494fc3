// Whether the namespaces of a release that is being installed have yet to be restored. A returned text says what to
// wait for, or is empty.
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

// The backups that may tell which Applications the former site had.
struct UnreadBackups {
  std::string waits_for{};     // a restore that is going to read one, and that this call starts if necessary
  bool has_read_none = false;  // The bucket has backups, but nothing has asked for their namespaces.
};
Result<UnreadBackups> unread_backups(client::Client& client);

// After the bucket has been listed: starts the restores that Applications may have stopped waiting for.
Status start_missed_restores(client::Client& client);

}  // namespace skerry::gitops
