// Which hooks a release runs after a restore, and when only a user can decide that. Pure.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/applications/release.h"
#include "delivery/gitops/restore/former_site.h"

namespace skerry::gitops {

// An annotation of an Application, and its values. A hook or Job may have `run` too, as an answer in advance.
inline constexpr char kInstallHooksChoice[] = "skerry.io/install-hooks";
inline constexpr char kRunInstallHooks[] = "run", kSkipInstallHooks[] = "skip";

// Whether a chart has a hook that both installations and upgrades run.
bool needs_comparison_with_upgrade(const Release& release);
// Notes in the provenance which of those `upgrade` has unchanged, with the ConfigMaps and Secrets that they name.
void note_hooks_same_at_upgrade(Release& release, const Release& upgrade);

// The install hooks and Jobs that an installation runs, except those that are annotated with `run`, and those that
// every upgrade runs unchanged.
std::vector<ObjectId> first_runs(const Release& release);
std::vector<ObjectId> first_run_hooks(const Release& release);  // without the plain Jobs
// Whether it has such a hook, or has claims and a plain Job that an upgrade does not render.
bool initializes_at_install(const Release& release);
// Those that may have run on the former site. It lists only the Applications that this one may have been.
std::vector<ObjectId> possibly_repeated(const Release& release, const std::string& application,
                                        const FormerSite& former);
// Those outside the restored namespaces that an upgrade would not run. They may be needed there, but they may also
// reach the restored data over the network.
std::vector<ObjectId> first_runs_outside(const Release& release, const std::set<std::string>& restored);
// The install hooks outside the restored namespaces that are to run: `all`, or else those that are annotated.
std::vector<ObjectId> chosen_install_hooks(const Release& release, const std::set<std::string>& restored, bool all);

std::vector<std::string> namespaces_with_claims(const Release& release);

// Whether an upgrade of the release would run a hook outside the restored namespaces.
bool has_upgrade_hook_outside(const Release& release, const std::set<std::string>& restored);

bool is_install_only_hook(const Json& object);  // by Helm's annotation
// Whether it has a hook that both installations and upgrades run, such as one that creates a certificate.
bool has_recurring_hook(const Release& release);

// Makes an upgrade run no install hook, although Argo CD would, except for the `chosen` ones. It creates the lasting
// hooks that an installation would have left.
void select_install_hooks(Release& release, const std::vector<ObjectId>& chosen, const ToolRules& rules);

}  // namespace skerry::gitops
