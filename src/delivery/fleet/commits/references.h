// References: what a site's applications refer to, as the hub sends it with their bundle.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "delivery/fleet/commits/commit.h"
#include "delivery/fleet/layout/layout.h"
#include "kube/client/add_on.h"

namespace skerry::gitops {
class Expander;
}

namespace skerry::fleet {

struct References {
  std::map<std::string, tree::Tree> entries{};  // for the bundle's index
  std::vector<tree::File> index{};              // the lines for them
  std::string unfetched{};                      // not empty: why there is no bundle
  std::string broken{};                         // not empty: why a new commit must not be rolled out
};
using ReferencesPtr = std::shared_ptr<const References>;

// What the hub has noticed about a commit, over all sites.
struct Remarks {
  std::set<std::string> undelivered{}, notes{};
  std::map<std::string, Target> targets{};  // by subject
};

// A commit with the References that have been found for it. Sites that have the same inputs share them. Thread-safe.
class ResolvedCommit {
 public:
  explicit ResolvedCommit(std::shared_ptr<Commit> commit) : commit(std::move(commit)) {}

  ReferencesPtr find(const std::string& inputs);  // null: not known
  ReferencesPtr keep(const std::string& inputs, References references, const Remarks& remarks);
  Remarks remarks() const;
  void note_left_out(const std::vector<Assignment>& assignments);
  // Blocks. Returns whether the sites for which something has failed are worth another attempt.
  bool repair(MonoTime now);

  // The sites whose References cannot be found without the network, by their inputs (late_fetcher.h).
  // add_waiting() returns whether it is the first, and next_waiting() removes the one that is `done`.
  using Waiting = std::pair<std::string, SiteProfile>;
  bool add_waiting(Waiting site);
  bool is_waiting(const std::string& inputs) const;
  std::optional<Waiting> next_waiting(const std::string& done);

  const std::shared_ptr<Commit> commit;

 private:
  mutable Mutex mutex_;
  uint64_t corrections_ GUARDED_BY(mutex_) = 0;
  bool has_failed_ GUARDED_BY(mutex_) = false;
  MonoTime next_attempt_ GUARDED_BY(mutex_){};
  std::map<std::string, ReferencesPtr> by_inputs_ GUARDED_BY(mutex_), by_content_ GUARDED_BY(mutex_);
  std::map<tree::Digest, tree::Tree> trees_ GUARDED_BY(mutex_);  // one listing in memory for all that have it
  Remarks remarks_ GUARDED_BY(mutex_);
  std::map<std::string, SiteProfile> waiting_ GUARDED_BY(mutex_);
};

// Reads a commit for sites. For one thread at a time.
class CommitReader {
 public:
  struct Tools {
    const client::AddOnContext* context = nullptr;  // Without these two, for tests, nothing is expanded.
    const render::Renderer* renderer = nullptr;
  };
  enum class Network { kNone, kAllowed };
  static Result<std::unique_ptr<CommitReader>> make(std::shared_ptr<ResolvedCommit> resolved, Tools tools,
                                                    Network network);
  ~CommitReader();

  Layout& layout() { return *layout_; }
  const std::shared_ptr<ResolvedCommit>& resolved() const { return resolved_; }
  // Whether it has cached an error that no longer holds.
  bool is_outdated() const { return corrections_ != resolved_->commit->corrections(); }

  // Sites for which this is the same have the same References.
  std::string inputs_of(const SiteProfile& site, const std::vector<Assignment>& assignments) const;
  // Null if they have not been found yet.
  ReferencesPtr known_references(const SiteProfile& site, const std::vector<Assignment>& assignments);
  // Renders and fetches what is needed. With Network::kNone, it is null instead of `unfetched`.
  ReferencesPtr references(const SiteProfile& site, const std::vector<Assignment>& assignments);
  // Fails if the commit must reach none of these sites: ServiceUnavailable if something cannot be fetched.
  Status check(std::vector<SiteProfile> sites, const std::function<bool()>& goes_on);

 private:
  CommitReader(std::shared_ptr<ResolvedCommit> resolved, Tools tools, Network network);
  bool is_expanded(const SiteProfile& site, const Assignment& assignment) const;
  Result<References> find_references(const SiteProfile& site, const std::vector<Assignment>& assignments,
                                     Remarks& remarks);

  const std::shared_ptr<ResolvedCommit> resolved_;
  const uint64_t corrections_;
  const bool may_fetch_;
  std::unique_ptr<Layout> layout_;
  std::unique_ptr<gitops::Expander> expander_;
};

// For a Layout of that commit.
render::FetchRemote fetcher_of(const std::shared_ptr<Commit>& commit, CommitReader::Network network);

}  // namespace skerry::fleet
