// Whether an Application on a replaced site may run its install hooks and Jobs. Running one may destroy restored data,
// and skipping it may leave the release incomplete, so a user decides where the backups do not.
#pragma once

#include "delivery/gitops/restore/install_hooks.h"
#include "delivery/gitops/restore/restored_release.h"

namespace skerry::gitops {

// For an Application that continues no restored release: what may have run on the replaced machine all the same.
Result<std::vector<ObjectId>> runs_in_doubt(client::Client& client, const RestoredRelease& own, const Release& release);

struct InstallDecision {
  std::string waits_for{};  // Empty if the Application may go on.
  bool needs_user = false;
};
// If the user has chosen to skip, this stores that in `own`.
Result<InstallDecision> decide_installation(client::Client& client, const std::string& uid, const std::string& choice,
                                            RestoredRelease& own, const Release& release);

// An Application that does not wait for its Jobs is installed while they run. If one is deleted to let a restore
// proceed, drift repair must not create it again. Returns whether it is skipped, and stores that.
Result<bool> skip_interrupted_job(client::Client& client, const Json& application, const Release& release,
                                  const ObjectId& job);

}  // namespace skerry::gitops
