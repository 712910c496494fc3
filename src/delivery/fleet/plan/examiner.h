// Examiner: what a commit would do to one site after the other. For one thread at a time.
//
// Nothing is worked out twice: a change is known by the inputs before and after it, its verdict by that and the rules.
// What remains for each site is what is really its own, and the sums of its room. What is said of a site does not
// depend on who was examined before it, so several examiners can share a fleet. The exception is a site whose rules
// take too long: how far it gets is a matter of time, and it is told as unchecked.
#pragma once

#include "delivery/fleet/layout/memo.h"
#include "delivery/fleet/plan/change.h"
#include "delivery/fleet/plan/rehearsal.h"
#include "delivery/fleet/plan/what_if.h"

namespace skerry::fleet {

// Without the objects, so that many can wait for their turn.
struct Examination {
  struct Change {
    std::string inputs{};  // the same exactly if the change is
    ApplicationChange change{};
    bool defines_kinds = false;
  };

  std::vector<Finding> of_layout{};
  std::vector<std::shared_ptr<const Change>> changes{};  // also of what stays, if it was looked at
  std::string rules{};                                   // a digest of those by which the writes were judged
  std::vector<std::shared_ptr<const Finding>> of_writes{};
  std::vector<Finding> of_site{};
};

// Sites tell their kinds but not their schemas, so an application that stays is still rendered if it may define some:
// unless it stands here as false.
using DefinesKinds = std::map<std::string, bool>;

class Examiner {
 public:
  Examiner(const Layout& commit, std::function<bool()> goes_on)
      : commit_(commit.twin()), goes_on_(std::move(goes_on)) {}

  // What the next sites run now. Null: nothing.
  void compare_with(const Result<std::unique_ptr<Layout>>& last);
  // None: `goes_on` has said no.
  std::optional<Examination> examine(const PlannedSite& site, const DefinesKinds& defines_kinds);

 private:
  struct Inputs;
  struct Change;
  struct Verdict;
  using Changes = std::vector<std::shared_ptr<const Change>>;

  bool is_wanted();
  bool may_rehearse();
  void note_unknown_last(const Error& why);
  Result<std::vector<Inputs>> all_inputs();
  std::shared_ptr<const Change> change_of(const Inputs& inputs);
  void check(const std::vector<Inputs>& inputs, const DefinesKinds& defines_kinds);
  void check_site(const Demand& demand);
  void turn_to_rules(const Changes& changes);
  std::shared_ptr<Verdict> verdict_on(const Change& change, bool everything);
  std::shared_ptr<Verdict> verdict_on(const ApplicationChange::Write& write, const Change& of);

  const std::unique_ptr<Layout> commit_;
  const std::function<bool()> goes_on_;  // may be empty
  bool called_off_ = false;
  Result<std::unique_ptr<Layout>> last_ = std::unique_ptr<Layout>();
  Memo changes_{4000}, verdicts_{16000}, rehearsals_{200};
  Recurrence recurrence_;
  Memo last_changes_{4000};  // that were worked out, by application
  size_t serial_ = 0;

  // Of the site whose turn it is.
  const PlannedSite* site_ = nullptr;
  bool last_is_known_ = true;
  std::chrono::nanoseconds rehearses_until_{};  // by the processor time of this thread
  std::shared_ptr<Rehearsal> rehearsal_;
  Examination found_;
};

}  // namespace skerry::fleet
