#include "delivery/fleet/commits/intake.h"

#include "delivery/fleet/commits/submodules.h"
#include "lib/base/log.h"
#include "lib/tree/missing.h"

namespace skerry::fleet {
namespace {

constexpr char kIntakeKey[] = "intake";
constexpr char kImpliedRecord[] = "implied";  // The revision has no fleet file.
constexpr seconds kIntakeLook{10};            // for failures and repositories that a later site has added
constexpr seconds kRecheckBroken{600};        // a range may have got a better version

}  // namespace

Intake::Intake(Commit::Services services, CommitReader::Tools tools, Callbacks hub)
    : services_(services),
      tools_(tools),
      hub_(std::move(hub)),
      clock_(tools.context->clock),
      executor_(1, clock_, "hub-intake"),
      controller_("hub-intake", *this, executor_) {}

void Intake::start() {
  controller_.enqueue(kIntakeKey);
  controller_.start();
}

void Intake::stop() {
  ++offers_;
  controller_.stop();
  executor_.stop();
}

void Intake::resume(std::shared_ptr<ResolvedCommit> current) {
  const MutexLock lock(mutex_);
  if (!state_.current) state_.current = std::move(current);
}

void Intake::offer(Commit::Draft commit, const std::string& attempt) {
  const MutexLock lock(mutex_);
  const bool is_new = commit_of_revision(commit.revision) != commit_of_revision(offered_.revision) ||
                      commit.file != offered_.file ||
                      commit.files.digest() != offered_.files.digest();  // A missing submodule has arrived.
  if (std::exchange(attempt_, attempt) == attempt && !is_new) return;
  if (is_new) ++offers_;
  if (is_new && !state_.current) state_.pending = commit.revision;
  offered_ = std::move(commit);
  controller_.enqueue(kIntakeKey);
}

void Intake::allow_moves(const std::string& revision, bool has_stopped) {
  has_stopped_ = has_stopped;
  const MutexLock lock(mutex_);
  if (std::exchange(movable_, revision) != revision) controller_.enqueue(kIntakeKey);
}

Intake::State Intake::state() const {
  const MutexLock lock(mutex_);
  return state_;
}

void Intake::publish(const std::function<void(State&)>& change) {
  {
    const MutexLock lock(mutex_);
    const State before = state_;
    change(state_);
    if (state_ == before) return;
  }
  hub_.changed();
}

Result<client::Outcome> Intake::reconcile(const client::Key& /*key*/) {
  std::optional<Commit::Draft> wanted;
  std::shared_ptr<ResolvedCommit> current;
  Commit::Draft offered;
  uint64_t offer = 0;
  bool may_move = false;
  {
    const MutexLock lock(mutex_);
    current = state_.current;
    offer = offers_;
    offered = offered_;
    may_move = current && current->commit->revision() == movable_;
    const bool is_current = current &&
                            commit_of_revision(current->commit->revision()) == commit_of_revision(offered_.revision) &&
                            current->commit->file() == offered_.file;
    if (!offered_.revision.empty() && !is_current) wanted = offered_;
    if (std::exchange(seen_attempt_, attempt_) != attempt_) {
      retry_at_ = repair_at_ = complete_at_ = {};
      for (auto& entry : polls_) entry.second.due = {};
    }
  }
  if (wanted && current) wanted->revision = name_for_rollout(*wanted, *current->commit);
  const bool polls = !wanted && current;
  if (polls) wanted = poll(*current->commit, offered, may_move);
  if (wanted) {
    try_to_take(std::move(*wanted), current, offer);
  } else {
    tried_.clear();
    failed_.reset();
    publish([](State& state) { state.pending = state.failure = ""; });
  }
  if (current && clock_.mono() >= repair_at_) repair(current);

  MonoTime next = clock_.mono() + kIntakeLook;
  if (!tried_.empty()) next = std::min(next, retry_at_);
  for (const auto& entry : polls_)
    if (polls) next = std::min(next, entry.second.due);
  return client::Outcome{std::max(std::chrono::ceil<milliseconds>(next - clock_.mono()), milliseconds(1))};
}

void Intake::repair(const std::shared_ptr<ResolvedCommit>& current) {
  auto commits = hub_.older_commits();
  commits.push_back(current);
  for (const auto& commit : commits)
    if (commit->repair(clock_.mono())) publish([](State& state) { ++state.repairs; });
  repair_at_ = clock_.mono() + kIntakeLook;
}

void Intake::add_arrived_submodules(const Commit& current, const Commit::Draft& offered, Commit::Draft& draft) {
  if (clock_.mono() >= complete_at_ && current.has_incomplete_origins()) {
    for (auto& [key, snapshot] : current.fetch_missing_submodules()) completed_[key] = std::move(snapshot);
    complete_at_ = clock_.mono() + completions_.next();
  }
  draft.moved = completed_;
  if (offered.revision.empty() || !has_gained_submodule(current.files(), offered.files)) return;
  draft.files = offered.files;
  draft.moved[""] = {offered.files};  // No origin has that key. It keeps the versions of all others.
}

// Returns the current commit with the further repositories that have changed, if any have.
std::optional<Commit::Draft> Intake::poll(const Commit& current, const Commit::Draft& offered, bool may_move) {
  Commit::Draft draft{.file = current.file(), .files = current.files(), .full_revision = current.full_revision()};
  std::string changes = current.revision();
  std::set<std::string> unreachable, notes = current.missing_submodules();
  add_arrived_submodules(current, offered, draft);
  for (const auto& [key, snapshot] : draft.moved) changes += key + snapshot.tree.digest();
  bool has_reason = !draft.moved.empty() && may_move && !has_stopped_;
  if (!draft.moved.empty() && !has_reason)
    notes.insert("a submodule has arrived, and waits for this rollout to complete or for the next commit");
  for (const auto& [key, followed] : current.followed()) {
    Poll& poll = polls_.try_emplace(key, Poll{clock_.mono() + followed.request.interval}).first->second;
    if (clock_.mono() >= poll.due) {
      const auto fetched =
          services_.origins->fetch(followed.request, poll.moved.value_or(followed.snapshot).revision).fetched;
      poll.due = clock_.mono() + followed.request.interval;
      if (fetched && fetched->snapshot) poll.moved = fetched->snapshot;
      if (fetched || poll.failure.empty()) poll.failure = fetched ? "" : fetched.error().message;
    }
    const std::string name = gitops::describe_origin(followed.request.origin);
    if (!poll.failure.empty())
      (followed.request.fallback == gitops::FetchRequest::Fallback::kAlways ? notes : unreachable)
          .insert("cannot poll " + name + ": " + poll.failure);
    if (!poll.moved || poll.moved->tree.digest() == followed.snapshot.tree.digest()) continue;
    const bool is_reason = may_move && (!has_stopped_ || current.was_moved(key));
    has_reason = has_reason || is_reason;
    if (!is_reason) notes.insert(name + " has changed, and waits for this rollout to complete or for the next commit");
    draft.moved[key] = *poll.moved;
    changes += key + poll.moved->revision;
  }
  publish([&](State& state) {
    state.unreachable = unreachable;
    state.notes = notes;
  });
  if (!has_reason) return std::nullopt;
  draft.revision = commit_of_revision(current.revision()) + "-" + tree::digest_of(changes).substr(0, 6);
  return draft;
}

// After a force push or a change of gitops-path, the commit's name may already stand for another fleet file, or for
// earlier versions of further repositories.
std::string Intake::name_for_rollout(const Commit::Draft& draft, const Commit& current) const {
  const auto stored = services_.store.get(draft.revision);
  if (!stored || (stored->note == draft.file && !services_.store.has_movable_parts(draft.revision)))
    return draft.revision;
  return commit_of_revision(draft.revision) + "-" + tree::digest_of(current.revision() + " " + draft.file).substr(0, 6);
}

// A submodule that sites may have objects from must not be left out.
Status Intake::protect_submodules(Commit::Draft& draft, const Commit* current) const {
  if (current != nullptr) draft.files = tree::mark_lost(draft.files, current->files());
  else if (!draft.previous.empty()) draft.files = TRY(require_unrecorded(services_.store, draft.previous, draft.files));
  return {};
}

void Intake::try_to_take(Commit::Draft draft, const std::shared_ptr<ResolvedCommit>& current, uint64_t offer) {
  const std::string revision = draft.revision, what = revision + " " + draft.file + " " + draft.files.digest();
  if (std::exchange(tried_, what) != what) {
    failed_.reset();
    retries_.reset();
    publish([&](State& state) {
      state.pending = revision;
      state.failure.clear();
    });
  } else if (clock_.mono() < retry_at_) {
    return;
  }
  if (current) draft.previous = current->commit->revision();
  Status taken = protect_submodules(draft, current ? current->commit.get() : nullptr);
  if (failed_) failed_->forget_failures();
  const auto resolved =
      std::make_shared<ResolvedCommit>(failed_ ? failed_ : std::make_shared<Commit>(services_, std::move(draft)));
  if (taken) taken = check(resolved, current, offer);
  if (offers_ != offer || tools_.renderer->stopped()) return tried_.clear();
  if (taken) taken = resolved->commit->save();
  if (!taken) {
    const bool is_broken = taken.error().is(Reason::kInvalid);
    // A further repository that lacks a submodule has to be fetched again.
    failed_ = is_broken || !resolved->commit->missing_submodules().empty() ? nullptr : resolved->commit;
    retry_at_ = clock_.mono() + (is_broken ? kRecheckBroken : retries_.next());
    return publish([&](State& state) { state.failure = revision + " is not rolled out: " + taken.error().message; });
  }
  tried_.clear();
  failed_.reset();
  polls_.clear();
  completed_.clear();
  completions_.reset();
  complete_at_ = clock_.mono() + completions_.next();
  const std::set<std::string> notes = resolved->commit->missing_submodules();
  publish([&](State& state) { state = {.current = resolved, .notes = notes}; });
  controller_.enqueue(kIntakeKey);
}

Status Intake::check(const std::shared_ptr<ResolvedCommit>& draft, const std::shared_ptr<ResolvedCommit>& current,
                     uint64_t offer) {
  const auto reader = TRY(CommitReader::make(draft, tools_, CommitReader::Network::kAllowed));
  const std::shared_ptr<Commit> last = current ? current->commit : nullptr;
  const bool is_implied = reader->layout().is_implied();
  if (is_implied) TRY(check_implied_layout(*draft->commit, last));
  TRY(reader->check(hub_.sites(/*with_paused=*/false), [&] { return offers_ == offer; }));
  if (last) TRY(check_removals(*reader, last));
  return is_implied ? services_.store.record_version(draft->commit->revision(), kImpliedRecord, "true") : Status();
}

// Every site would get the whole repository, with the values of all others, in place of its applications.
Status Intake::check_implied_layout(const Commit& draft, const std::shared_ptr<Commit>& current) const {
  if (current) {
    const auto before = TRY(Layout::read(current->files(), current->file(),
                                         {tools_.renderer, fetcher_of(current, CommitReader::Network::kNone)}));
    if (before->is_implied()) return {};
  } else if (draft.previous().empty() || draft.previous() == draft.revision() ||
             !TRY(services_.store.recorded_version(draft.previous(), kImpliedRecord)).empty()) {
    return {};
  }
  return Error(Reason::kInvalid, draft.file() + ": the repository has no such file, and " + draft.previous() +
                                     " gave each site its own applications; to apply a whole directory at every "
                                     "site, name it in that file's `clusters`");
}

// An older site cannot defer pruning, and no site can for an object that moves to another rendered application.
Status Intake::check_removals(CommitReader& draft, const std::shared_ptr<Commit>& current) const {
  const tree::MissingSubmodules missing = tree::missing_submodules(draft.resolved()->commit->files());
  if (missing.empty()) return {};
  const std::string added = tree::newly_missing(tree::missing_submodules(current->files()), missing);
  const auto before =
      TRY(CommitReader::make(std::make_shared<ResolvedCommit>(current), tools_, CommitReader::Network::kNone));
  for (const SiteProfile& site : hub_.sites(/*with_paused=*/true)) {
    const std::set<std::string> left_out = left_out_for(draft.layout(), site);
    std::string submodule =
        !added.empty() ? added : tree::newly_missing(left_out_for(before->layout(), site), left_out);
    const bool only_data = submodule.empty();  // A submodule that stays missing must not stop ordinary pruning.
    if (only_data && !left_out.empty()) submodule = *left_out.begin();
    if (submodule.empty()) continue;
    std::string object = removed_object(before->layout(), draft.layout(), site, only_data);
    if (object.empty() && !only_data)
      object = removed_file(before->layout(), current->files(), draft.resolved()->commit->files(), site);
    if (!object.empty())
      return Error(Reason::kInvalid, object + " is gone, and may have moved to the submodule " + submodule +
                                         ", which cannot be fetched" + tree::kHowToSkipSubmodule);
  }
  return {};
}

}  // namespace skerry::fleet
