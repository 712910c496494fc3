// Finds the restored release of an Application, which may have been renamed since the backup.
#pragma once

#include "delivery/gitops/applications/account.h"
#include "delivery/gitops/restore/restored_release.h"

namespace skerry::gitops {

// A renamed Application is recognized by its objects. From then on, so is one with the former name, which may have the
// rest of them or be unrelated.
Result<RestoredRelease> find_restored_release(client::Client& client, Account& account, const std::string& key,
                                              const Release& release);

}  // namespace skerry::gitops
