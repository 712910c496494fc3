// Which hooks a release runs after a restore, and when only a user can decide that. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/applications/release.h"

namespace skerry::gitops {

// An annotation of an Application, and its values.
inline constexpr char kInstallHooksChoice[] = "skerry.io/install-hooks";
inline constexpr char kRunInstallHooks[] = "run", kSkipInstallHooks[] = "skip";

// The hooks and Jobs that may have run on the data of these namespaces, whose backups do not tell.
std::vector<ObjectId> possibly_repeated(const Release& release, const std::set<std::string>& namespaces);

// The hooks outside the restored namespaces that only an installation runs. They may be needed there, but they may also
// reach the restored data over the network.
std::vector<ObjectId> install_hooks_outside(const Release& release, const std::set<std::string>& restored);

// The other namespaces in which the release has claims, which its skipped install hooks may have initialized.
std::set<std::string> uninitialized_namespaces(const Release& release, const std::set<std::string>& restored);

// Whether an upgrade of the release would run a hook outside the restored namespaces.
bool has_upgrade_hook_outside(const Release& release, const std::set<std::string>& restored);

// Makes an upgrade run no install hook, although Argo CD would, except for the `chosen` ones.
void select_install_hooks(Release& release, const std::vector<ObjectId>& chosen);

}  // namespace skerry::gitops
