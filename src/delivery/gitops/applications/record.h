// Record: all that must be known of an Application after a restart. It is part of its status, and written before what
// it announces is done. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/applications/health.h"
#include "delivery/gitops/applications/job_results.h"
#include "delivery/gitops/applications/release.h"

namespace skerry::gitops {

// The occasion of an Application that a rollback deletes without uninstalling it (pass_undo.cc).
inline constexpr char kUndo[] = "undo";
// Begins a status.pruneToken that confirms a release whose settings are pending (settings_check.h).
inline constexpr char kSettingsToken[] = "settings-";

// The keys of those that a release would write.
struct ChangedObjects {
  std::set<std::string> missing{}, all{};
};

struct Record {
  struct Entry {
    ObjectId id{};
    bool on_trial = false;    // made for a release that has not been healthy: a return takes it away again
    bool excused = false;     // was unhealthy before this run, which does not touch it and so does not wait for it
    bool ailed = false;       // at the last pass
    bool leaving = false;     // a release no longer had it, and no healthy one has had it since
    bool held = false;        // likewise, and pruneLimit has refused to remove it
    bool adopted = false;     // existed before the Application had it, so a rollback does not delete it
    bool unrestored = false;  // the rollback has not been able to write it yet
    bool reverted = false;    // this run is a rollback that changes or removes it
    Health health{};
  };
  std::vector<Entry> objects{};  // in the order in which they are applied; then those that are to go

  // Ids of releases; empty: none.
  std::string latest{};                // rendered last
  std::string current{};               // being applied, or held
  std::string healthy{};               // the last one that came through all its steps
  std::string failed{};                // did not; it is begun again only on request
  std::string inputs{};                // digest of what `latest` was made from
  std::string failure{};               // why `failed` did
  std::string cause{};                 // Health::reason of that failure, or else of the worst object
  int64_t failed_run = 0;              // in which it did, until its SyncFail hooks have ended
  size_t failure_step = 0;             // so many of them have
  int64_t retries = 0;                 // of a release that has not succeeded yet
  std::string retry_at{};              // when `failed` is begun again; empty: only on request
  bool retries_on_resume = false;      // It is a HelmRelease that was suspended after `failed` did.
  std::vector<std::string> applied{};  // ids and `inputs` of the last releases that came through all their steps
  std::string followed_rollbacks{};    // the last Parents::rollbacks_of_settings() that it has acted on
  std::string rolled_back_to{};        // by the last rollback that undid a healthy release
  std::string harmless_doubt{};        // digest of a Release::doubt with which no object was missing
  JobResults jobs{};
  // Keys of the objects that did not exist before an unfinished installation under another release name or namespace.
  std::vector<std::string> installing{};
  // What a rollback has to know about the runs before it.
  std::vector<std::string> created_hooks{};  // keys of the lasting hooks that did not exist before
  Json copied_values{};                      // by a hook's key and a key of its data: the digest of a looked-up value
  std::set<std::string> replaced{};          // keys of the objects that were deleted to change an immutable field
  // By an object's key: the list of ignored paths that this run has to write (ToolRules::ignores_only_drift).
  Json rewritten{};

  // Of the run that applies `current`.
  std::string occasion{};
  std::string tool{};                  // ToolRules::name; empty if an earlier version began the run
  std::string disabled_hooks{};        // the actions for which its HelmRelease has disableHooks
  std::string failed_rollback_hook{};  // a message; the rollback has continued without the hook
  // It rolls back to a release that has never succeeded here. That release's migrations may not have run, so its
  // hooks, waves and dependencies count as in an upgrade.
  bool catches_up = false;
  bool skips_wait_for_jobs = false;             // Its HelmRelease has disableWaitForJobs for this action.
  std::vector<std::string> replaced_jobs{};     // UIDs of the finished Jobs that it deletes to run them again
  std::vector<std::string> hooks_to_restore{};  // keys of the lasting hooks that the rollback has yet to write
  int64_t run = 0;
  size_t step = 0;  // those before it are done
  // What a share in pruneLimit is measured against: how many objects there were before any of those began to leave that
  // are still there. Otherwise each commit would count the replacements too.
  size_t before = 0;

  // The removal that pruneLimit refused. It has a meaning while an entry is held.
  struct Hold {
    int64_t run = 0;
    size_t vanishing = 0, before = 0, after = 0;
  };
  Hold hold{};

  static Record from_status(const Json& status);
  void to_status(Json& status) const;

  const char* next_occasion() const { return healthy.empty() ? "install" : "upgrade"; }
  bool has_returned() const { return !failed.empty() && failed != current; }
  bool is_rolling_back() const { return occasion == "rollback"; }
  bool skips_failures() const { return is_rolling_back() && !catches_up; }
  std::string occasion_of_hooks() const { return catches_up && is_rolling_back() ? "upgrade" : occasion; }
  bool has_applied_latest() const;  // before the current release
  Entry* find(const ObjectId& id);
  bool excuses(const ObjectId& id) const;
  bool has_only_objects_of(const Release& release) const;
  void forget_failure();
  // Begins a run and enters its objects.
  void begin(const std::string& id, const Release& release, const std::string& why, const ChangedObjects& changes);
  // All steps of `release`, which is the current one, are done.
  void complete(const Release& release);
  // Whether the objects with these keys may be removed unconfirmed, leaving `after`. If not, they are held: later
  // commits do not change the answer, but a higher `limit` does.
  bool allows_removal(const std::set<std::string>& keys, size_t after, const Json& limit);
  // The value of the annotation that confirms the removal of exactly these objects, this time.
  std::string prune_token(const std::set<std::string>& keys) const;
};

// The keys of what a release consists of, without its hooks.
std::set<std::string> object_keys(const Release& release);

// What a pass has found, and what that comes to.
struct Findings {
  bool suspended = false;
  std::string obstacle{}, obstacle_message{};  // a reason why the newest revision is not begun
  bool obstacle_is_fault = false;              // else it is only waited for
  std::string waits_for{};                     // the step that is under way; empty: all are done
  std::string unpruned{};                      // why objects stay that should go
  std::string deferred{};                      // likewise, where the cause is another Application
  std::string contested{};                     // an object that its owner defines differently
  std::string dangling{};                      // a dependency that does not exist, if that ends readiness as in Flux
  size_t differences = 0;
  Health health{};                        // the worst, with its object's name
  bool health_counts = true;              // for the Ready condition
  std::vector<std::string> unrestored{};  // the objects that cannot be rolled back, each with the error
};
struct Summary {
  std::string phase{}, reason{}, message{};
  bool ready = false, warning = false;
};
Summary summarize(const Record& record, const Findings& findings);

}  // namespace skerry::gitops
