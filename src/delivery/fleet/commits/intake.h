// Intake: fetches and checks what a new commit refers to, before any site hears of the commit. Thread-safe.
//
// It has a thread of its own, so a slow chart repository delays no rollback. It also polls the further repositories of
// the current commit. When one has changed, or a missing submodule has arrived, the same commit is taken again, as the
// revision COMMIT-SUFFIX.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "delivery/fleet/commits/references.h"
#include "kube/client/controller.h"
#include "lib/base/backoff.h"

namespace skerry::fleet {

// The revision without the suffix for further repositories.
inline std::string commit_of_revision(const std::string& revision) { return revision.substr(0, revision.find('-')); }

class Intake final : client::Reconciler {
 public:
  // All are called on its thread.
  struct Callbacks {
    std::function<std::vector<SiteProfile>(bool with_paused)> sites;
    std::function<std::vector<std::shared_ptr<ResolvedCommit>>()> older_commits;  // that sites may need
    std::function<void()> changed;                                                // state() has news
  };
  Intake(Commit::Services services, CommitReader::Tools tools, Callbacks hub);
  ~Intake() override { stop(); }
  void start();
  void stop();

  // The commit that a restarted hub continues with.
  void resume(std::shared_ptr<ResolvedCommit> current);
  // The newest commit of the repository, with the Fleet's revision as `previous`. When `attempt` changes, one that has
  // failed is tried again at once.
  void offer(Commit::Draft commit, const std::string& attempt);

  // Changes of further repositories are taken only while the current commit has this revision. If its
  // rollout has stopped, one of the repositories that caused it must have changed again.
  void allow_moves(const std::string& revision, bool has_stopped);

  struct State {
    std::shared_ptr<ResolvedCommit> current{};  // the last that has passed and is stored; may be null
    std::string pending{};                      // the revision that is being checked, or has failed
    std::string failure{};
    std::set<std::string> unreachable{};  // further repositories, with the cause
    std::set<std::string> notes{};
    uint64_t repairs = 0;  // When it changes, the sites are to be rendered again.

    bool operator==(const State&) const = default;
  };
  State state() const;

 private:
  struct Poll {
    MonoTime due{};
    std::optional<source::Snapshot> moved{};
    std::string failure{};
  };

  Result<client::Outcome> reconcile(const client::Key& key) override;
  std::optional<Commit::Draft> poll(const Commit& current, const Commit::Draft& offered, bool may_move);
  void add_arrived_submodules(const Commit& current, const Commit::Draft& offered, Commit::Draft& draft);
  std::string name_for_rollout(const Commit::Draft& draft, const Commit& current) const;
  Status protect_submodules(Commit::Draft& draft, const Commit* current) const;
  Status check_removals(CommitReader& draft, const std::shared_ptr<Commit>& current) const;
  Status check_implied_layout(const Commit& draft, const std::shared_ptr<Commit>& current) const;
  void repair(const std::shared_ptr<ResolvedCommit>& current);
  void try_to_take(Commit::Draft draft, const std::shared_ptr<ResolvedCommit>& current, uint64_t offer);
  Status check(const std::shared_ptr<ResolvedCommit>& draft, const std::shared_ptr<ResolvedCommit>& current,
               uint64_t offer);
  void publish(const std::function<void(State&)>& change);

  const Commit::Services services_;
  const CommitReader::Tools tools_;
  const Callbacks hub_;
  const Clock& clock_;

  mutable Mutex mutex_;
  State state_ GUARDED_BY(mutex_);
  Commit::Draft offered_ GUARDED_BY(mutex_);
  std::string attempt_ GUARDED_BY(mutex_);
  std::string movable_ GUARDED_BY(mutex_);
  std::atomic<bool> has_stopped_{false};
  std::atomic<uint64_t> offers_{0};  // A check ends when this changes.

  // The thread's own.
  std::string seen_attempt_;
  std::string tried_;               // revision and file of the last attempt
  std::shared_ptr<Commit> failed_;  // its downloads are kept while another one fails
  MonoTime retry_at_{}, repair_at_{};
  Backoff retries_{seconds(2), seconds(300)};
  std::map<std::string, Poll> polls_;
  Commit::Snapshots completed_;  // origins of the current commit whose submodules have arrived
  MonoTime complete_at_{};
  Backoff completions_{seconds(10), seconds(3600)};  // Each attempt downloads the whole origin.

  Executor executor_;
  client::Controller controller_;
};

}  // namespace skerry::fleet
