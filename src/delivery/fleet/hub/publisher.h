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

#include "delivery/fleet/hub/recent.h"
#include "delivery/fleet/layout/layout.h"
#include "delivery/fleet/protocol/frames.h"
#include "delivery/fleet/replication/shared_trees.h"
#include "lib/base/thread.h"
#include "lib/tree/store.h"

namespace skerry::fleet {

// Of an index: it is not known without rendering something.
inline bool needs_rendering(const Result<tree::Tree>& index) { return !index && index.error().is(Reason::kTimeout); }

class Publisher {
 public:
  // With `shared`, which outlives it, the commits are also kept for the other hubs, and taken from them.
  explicit Publisher(std::string directory, SharedTrees* shared = nullptr)
      : commits_(std::move(directory)), shared_(shared) {}

  // Keeps it, unless its fleet's file is wrong.
  Status add(const std::string& revision, const tree::Tree& commit, const std::string& file);
  Status keep_only(const std::set<std::string>& revisions);
  Result<std::unique_ptr<Layout>> read(const std::string& revision);  // this alone: any thread

  Result<RolloutPolicy> policy(const std::string& revision);
  // A file for each application, with digest and size of its listing. It has no contents. Renders nothing:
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
  using Layouts = std::list<std::pair<std::string, std::unique_ptr<Layout>>>;  // a few, the last used first
  // There is one for each application of each site that has values of its own: hence no strings.
  using Inputs = std::array<char, 32>;
  struct Listed {
    std::array<char, 64> digest{};
    uint32_t size = 0;
    uint32_t used = 0;  // commits_added_ at that time
  };

  Status share(const std::string& revision, const tree::Tree& commit, const std::string& file);
  Status synchronize(const std::set<std::string>& revisions);
  Result<Layout*> layout(Layouts& among, const std::string& revision);
  Result<tree::Tree> index_by(Layout& commit, const SiteProfile& site, Mutex* held,
                              const std::function<bool()>& goes_on);
  void keep_recent(const tree::Tree& made);
  Result<tree::Tree> recent_tree(const tree::Digest& digest, const std::function<Result<tree::Tree>()>& render);

  tree::Store commits_;
  SharedTrees* const shared_;
  uint32_t commits_added_ = 0;
  Layouts layouts_;
  Layouts preparing_;  // prepare()'s own
  std::map<Inputs, Listed> listed_;
  std::map<std::string, std::string> faults_;  // by inputs
  // What sites have lately asked for, or are about to.
  Recent<tree::Tree> trees_{kTreeBytes};
  Recent<std::string> chunks_{kPackedBytes};
};

}  // namespace skerry::fleet
