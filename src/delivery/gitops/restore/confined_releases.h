// Which releases a manual restore of a namespace continues. Pure.
#pragma once

#include <map>
#include <string>

#include "delivery/gitops/restore/saved_release.h"

namespace skerry::gitops {

// By Application. `contents` is a backup.json, and `ns` the namespace into which it is restored. A backup may be
// somebody else's, so it gives no Application a seed, a workload, or a Job in another namespace.
std::map<std::string, SavedRelease> confined_releases(const Json& contents, const std::string& ns);

}  // namespace skerry::gitops
