// Publisher: the tree of each site by each commit, and its chunks.
//
// Only commits are on disk. A commit and a profile always give the same bytes, so a site's tree is rendered again when
// it is asked for and no longer in memory: ten thousand different trees cost no write. For one thread at a time.
#pragma once

#include <array>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>

#include "delivery/fleet/commits/late_fetcher.h"
#include "delivery/fleet/hub/recent.h"
#include "delivery/fleet/protocol/frames.h"
#include "lib/base/thread.h"

namespace skerry::fleet {

// Of an index: it is not known without rendering something.
inline bool needs_rendering(const Result<tree::Tree>& index) { return !index && index.error().is(Reason::kTimeout); }
// Of one of those: the LateFetcher has to finish first.
inline bool awaits_fetch(const Result<tree::Tree>& index) {
  return needs_rendering(index) && index.error().retry_after_s > 0;
}

class Publisher {
 public:
  // `fetcher` may be null if the tools expand nothing.
  Publisher(Commit::Services services, CommitReader::Tools tools, LateFetcher* fetcher = nullptr)
      : services_(services), tools_(tools), fetcher_(fetcher) {}

  // The newest commit, which is saved. Also after a correction of it.
  void add(std::shared_ptr<ResolvedCommit> commit);
  Result<std::shared_ptr<ResolvedCommit>> open(const std::string& revision);
  std::vector<std::shared_ptr<ResolvedCommit>> older() const { return {older_.begin(), older_.end()}; }
  Status keep_only(const std::set<std::string>& revisions);
  // Ends the processes that render. On the thread that calls add().
  void rest();

  Result<std::vector<Target>> targets(const std::string& revision);
  Result<DeclarationsPtr> declarations(const std::string& revision);  // never null
  Result<RolloutPolicy> policy(const std::string& revision);
  // A file for each application and remote, with digest and size of its listing. It has no contents. Renders nothing:
  // see needs_rendering().
  Result<tree::Tree> index(const std::string& revision, const SiteProfile& site);
  // The same, but it renders what is missing, one application each time that `goes_on` says yes; a later call takes
  // up the rest. `held` guards this object, and is let go meanwhile. Always on the thread that calls add().
  Result<tree::Tree> prepare(const std::string& revision, const SiteProfile& site, Mutex& held,
                             const std::function<bool()>& goes_on);
  // Packed. `content`: the digest of that index; Gone if the site's profile does not give it any more.
  Result<std::string> chunk(const std::string& revision, const SiteProfile& site, const tree::Digest& content,
                            const Want& want);

 private:
  static constexpr size_t kTreeBytes = 32 << 20, kPackedBytes = 8 << 20;
  using Layouts = std::list<std::pair<std::string, std::unique_ptr<CommitReader>>>;  // a few, the last used first
  // There is one for each application of each site that has values of its own: hence no strings.
  using Inputs = std::array<char, 32>;
  struct Listed {
    std::array<char, 64> digest{};
    uint32_t size = 0;
    uint32_t used = 0;  // commits_added_ at that time
  };

  Result<CommitReader*> reader(Layouts& among, const std::string& revision);
  Result<tree::Tree> render_entry(const std::string& revision, const SiteProfile& site, const std::string& name);
  Result<tree::Tree> index_by(CommitReader& commit, const SiteProfile& site, Mutex* held,
                              const std::function<bool()>& goes_on);
  Result<ReferencesPtr> references_by(CommitReader& commit, const SiteProfile& site,
                                      const std::vector<Assignment>& assignments, Mutex* held,
                                      const std::function<bool()>& goes_on);
  void keep_recent(const tree::Tree& made, bool is_in_memory);
  Result<tree::Tree> recent_tree(const tree::Digest& digest, bool is_in_memory,
                                 const std::function<Result<tree::Tree>()>& render);

  const Commit::Services services_;
  const CommitReader::Tools tools_;
  LateFetcher* const fetcher_;
  std::shared_ptr<ResolvedCommit> newest_;
  std::list<std::shared_ptr<ResolvedCommit>> older_;  // a few, the last used first
  uint32_t commits_added_ = 0;
  Layouts layouts_;
  Layouts preparing_;  // prepare()'s own
  std::map<Inputs, Listed> listed_;
  std::map<std::string, std::string> faults_;  // by inputs
  // What sites have lately asked for, or are about to.
  Recent<tree::Tree> trees_{kTreeBytes};
  Recent<std::string> chunks_{kPackedBytes};
  Recent<std::string> large_files_{kTreeBytes};  // or each chunk would read its whole file again
};

}  // namespace skerry::fleet
