// Lets the Applications of a namespace continue their releases after `skerry backup restore`.
#pragma once

#include <string>

#include "ops/backup/namespaces/backups.h"

namespace skerry::app {

// Tells each Application of the backup that has never been healthy that its Jobs have run and its Secrets have their
// passwords. `contents` is the backup.json, and `ns` the namespace into which it is restored.
Status prepare_restored_releases(backup::Cluster& cluster, const Json& contents, const std::string& ns,
                                 const backup::Tell& warn);

}  // namespace skerry::app
