// A rollback on a replacement machine, to a release that only the former machine can have applied.
#pragma once

#include <string>
#include <vector>

#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/applications/release_store.h"
#include "delivery/gitops/restore/restored_release.h"

namespace skerry::gitops {

// An annotation of an Application. Its value names a release, so that it does not answer a later question too.
inline constexpr char kRollbackJobsChoice[] = "skerry.io/rollback-jobs";

// SavedRelease::applied for a backup. `inherited` is that of the backup which this machine has restored.
std::vector<std::string> applied_releases(const ReleaseStore& releases, const std::string& uid, const Record& record,
                                          const std::vector<std::string>& inherited);

struct RollbackTarget {
  bool was_applied = false;  // Its Jobs and upgrade hooks have run on the data.
  std::string question{};    // Not empty if a user has to say that.
};
// `runs` are the Jobs and hooks that depend on the result.
RollbackTarget judge_rollback_target(const ReleaseStore& releases, const Json& application, const SavedRelease& saved,
                                     const Release& target, const std::vector<const Release::Item*>& runs);
std::vector<const Release::Item*> hooks_that_rollback_omits(const Release& release, const ToolRules& rules);

// For an upgrade of a restored release that the hub has ordered as a rollback. If the release had been applied, its
// rollback hooks replace its upgrade hooks. The provenance gets `wasApplied` and `jobsHaveRun`, or `question`.
void turn_into_rollback(const ReleaseStore& releases, const Json& application, const RestoredRelease& restored,
                        Release& release);
// For an upgrade to an earlier release that the backup lists. Only a user knows whether Git was reverted after an
// abort, or in order to run its Jobs again.
void ask_about_reverted_jobs(const ReleaseStore& releases, const Json& application, const RestoredRelease& restored,
                             Release& release);
bool is_turned_rollback_hook(const Release& release, const ReleaseStep& step);
Status record_jobs_as_completed(client::Client& client, RestoredRelease& restored, const Release& release);

}  // namespace skerry::gitops
