#include "delivery/fleet/commits/intake.h"

#include "lib/base/log.h"
#include "lib/tree/missing.h"

namespace skerry::fleet {
namespace {

constexpr char kIntakeKey[] = "intake";
constexpr seconds kIntakeLook{10};      // for failures and repositories that a later site has added
constexpr seconds kRecheckBroken{600};  // a range may have got a better version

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
  uint64_t offer = 0;
  bool may_move = false;
  {
    const MutexLock lock(mutex_);
    current = state_.current;
    offer = offers_;
    may_move = current && current->commit->revision() == movable_;
    const bool is_current = current &&
                            commit_of_revision(current->commit->revision()) == commit_of_revision(offered_.revision) &&
                            current->commit->file() == offered_.file;
    if (!offered_.revision.empty() && !is_current) wanted = offered_;
    if (std::exchange(seen_attempt_, attempt_) != attempt_) {
      retry_at_ = repair_at_ = {};
      for (auto& entry : polls_) entry.second.due = {};
    }
  }
  const bool polls = !wanted && current;
  if (polls) wanted = poll(*current->commit, may_move);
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

// Returns the current commit with the further repositories that have changed, if any have.
std::optional<Commit::Draft> Intake::poll(const Commit& current, bool may_move) {
  Commit::Draft draft{.file = current.file(), .files = current.files(), .full_revision = current.full_revision()};
  std::string changes = current.revision();
  std::set<std::string> unreachable, notes;
  bool has_reason = false;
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
  if (failed_) failed_->forget_failures();
  const auto resolved =
      std::make_shared<ResolvedCommit>(failed_ ? failed_ : std::make_shared<Commit>(services_, std::move(draft)));
  Status taken = check(resolved, current, offer);
  if (offers_ != offer || tools_.renderer->stopped()) return tried_.clear();
  if (taken) taken = resolved->commit->save();
  if (!taken) {
    const bool is_broken = taken.error().is(Reason::kInvalid);
    // A further repository that lacks a submodule has to be fetched again.
    failed_ = is_broken || taken.error().message.find(tree::kHowToSkipSubmodule) != std::string::npos
                  ? nullptr
                  : resolved->commit;
    retry_at_ = clock_.mono() + (is_broken ? kRecheckBroken : retries_.next());
    return publish([&](State& state) { state.failure = revision + " is not rolled out: " + taken.error().message; });
  }
  tried_.clear();
  failed_.reset();
  polls_.clear();
  publish([&](State& state) { state = {.current = resolved}; });
  controller_.enqueue(kIntakeKey);
}

Status Intake::check(const std::shared_ptr<ResolvedCommit>& draft, const std::shared_ptr<ResolvedCommit>& current,
                     uint64_t offer) {
  const auto reader = TRY(CommitReader::make(draft, tools_, CommitReader::Network::kAllowed));
  // Every site would get the whole repository, with the values of all others, in place of its applications.
  if (reader->layout().is_implied() && current) {
    const Commit& last = *current->commit;
    const auto before = Layout::read(last.files(), last.file(),
                                     {tools_.renderer, fetcher_of(current->commit, CommitReader::Network::kNone)});
    if (before && !(*before)->is_implied())
      return Error(Reason::kInvalid, draft->commit->file() + ": the repository has no such file, and " +
                                         last.revision() +
                                         " gave each site its own applications; to apply a whole directory at every "
                                         "site, name it in that file's `clusters`");
  }
  return reader->check(hub_.sites(), [&] { return offers_ == offer; });
}

}  // namespace skerry::fleet
