// LateFetcher: fetches what a new or relabelled site needs of a commit that is already stored. Thread-safe.
//
// The hub's planner never uses the network, because a rollback must not wait for a slow server. Three commits are
// served at once, so the commit that sites roll back to does not wait for the newest.
#pragma once

#include "delivery/fleet/commits/references.h"
#include "lib/base/executor.h"

namespace skerry::fleet {

class LateFetcher {
 public:
  explicit LateFetcher(CommitReader::Tools tools) : tools_(tools), executor_(3, tools.context->clock, "hub-fetch") {}
  ~LateFetcher() { stop(); }
  void stop();

  // The commit has the site's References, or their failure, when the site is no longer waiting.
  void request(const std::shared_ptr<ResolvedCommit>& commit, ResolvedCommit::Waiting site);

 private:
  void serve(const std::shared_ptr<ResolvedCommit>& commit);

  const CommitReader::Tools tools_;
  std::atomic<bool> stopped_{false};
  Executor executor_;
};

}  // namespace skerry::fleet
