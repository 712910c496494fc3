#include "delivery/fleet/commits/late_fetcher.h"

namespace skerry::fleet {

void LateFetcher::stop() {
  stopped_ = true;
  executor_.stop();
}

void LateFetcher::request(const std::shared_ptr<ResolvedCommit>& commit, ResolvedCommit::Waiting site) {
  if (commit->add_waiting(std::move(site))) executor_.post([this, commit] { serve(commit); });
}

void LateFetcher::serve(const std::shared_ptr<ResolvedCommit>& commit) {
  const auto reader = CommitReader::make(commit, tools_, CommitReader::Network::kAllowed);
  for (auto site = commit->next_waiting(""); site && !stopped_; site = commit->next_waiting(site->first)) {
    const auto assignments = reader ? (*reader)->layout().assignments(site->second) : reader.error();
    if (!assignments) {
      commit->keep(site->first, {.unfetched = assignments.error().message}, {});
      continue;
    }
    (*reader)->references(site->second, *assignments);
    // The inputs include errors, so the planner's reader has cached one that no longer holds.
    if ((*reader)->inputs_of(site->second, *assignments) != site->first) commit->commit->note_correction();
  }
}

}  // namespace skerry::fleet
