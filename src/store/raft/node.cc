// The threads around Consensus. Whoever has something for it (a message, a proposal, a finished write) takes the lock
// and steps it himself: there is no loop to hand over to, and nothing is done under the lock that could wait.
#include "store/raft/node.h"

#include <algorithm>

#include "lib/base/log.h"
#include "lib/base/random.h"
#include "store/raft/running_node.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kMaxPendingBytes = 48 << 20;     // not stored, or not committed
constexpr uint64_t kMaxUnappliedBytes = 256 << 20;  // committed; on disk only
constexpr const char* kStopping = "this server is stopping";

uint64_t in_ms(std::chrono::nanoseconds time) { return static_cast<uint64_t>(time / milliseconds(1)); }

}  // namespace

RunningNode::RunningNode(Options options, std::unique_ptr<LogFiles> files, Log entries, Transport& transport,
                         StateMachine& machine)
    : options_(std::move(options)),
      identity_{entries.head().id, entries.head().cluster},
      files_(std::move(files)),
      transport_(transport),
      machine_(machine),
      consensus_({in_ms(options_.heartbeat), in_ms(options_.election), options_.address}, std::move(entries), transport,
                 [this] {
                   const Lock lock(mutex_);
                   now();
                   unlocked([] {});
                 }),
      log_(consensus_.log()),
      reads_(consensus_, in_ms(options_.patience), later_),
      transfers_(consensus_, machine, options_.dir, [this](const auto& work) { unlocked(work); }),
      applied_(options_.applied) {
  consensus_.set_applied_at_start({options_.applied, options_.applied_term});
  transfers_.remove_leftovers();
  leadership_.term = consensus_.term();
}

void RunningNode::start() {
  mutex_.lock();
  started_ = true;
  consensus_.start(now());
  release();
  for (Worker& worker : workers_) worker.thread = Thread(worker.name, [this, &worker] { run(worker); });
  for (Channel channel : {Channel::kRaft, Channel::kSnapshot})
    transport_.on_receive(channel, [this](MemberId from, std::string_view bytes) { receive(from, bytes); });
  transport_.on_receive(Channel::kWitness, [this](MemberId from, std::string_view bytes) {
    const Lock lock(mutex_);
    consensus_.stand_in().hear(from, bytes, MonoTime(milliseconds(now())));
  });
}

RunningNode::~RunningNode() {
  if (started_)
    for (Channel channel : {Channel::kRaft, Channel::kSnapshot, Channel::kWitness})
      transport_.on_receive(channel, nullptr);
  mutex_.lock();
  stopping_ = true;
  reads_.fail_all(kStopping);
  release();
  for (ConditionVariable* waiting : {&applied_more_, &news_}) waiting->notify_all();
  for (Worker& worker : workers_) worker.wake.notify_one();
  for (Worker& worker : workers_) worker.thread.join();
  consensus_.stand_in().close();
  // With a frame behind it, damage to the last entries cannot be taken for a torn write.
  if (syncs_ > 0 && log_trouble_.empty()) (void)files_->write(log_.begin_write());
}

// ---- the lock, time and threads ----

// Milliseconds, without those in which the process evidently did not run: who was stopped, or starved with the whole
// machine, has not heard from the others through no fault of theirs.
uint64_t RunningNode::now() {
  const uint64_t time = in_ms(SystemClock().mono() - opened_) + 1 - lost_ms_;
  const uint64_t latest =
      timer_set_for_ == kNever ? kNever : std::max(now_, timer_set_for_ + in_ms(options_.heartbeat));
  if (time > latest) lost_ms_ += time - latest;
  return now_ = std::min(time, latest);
}

// Every unlocking: draws the consequences of what was done under the lock, and then wakes and calls who is concerned.
void RunningNode::release() {
  ConditionVariable* wake[std::extent_v<decltype(workers_)> + 1];
  size_t woken = 0;
  bool changed = false;
  if (started_ && !stopping_) {
    const uint64_t stall_ms = in_ms(options_.stall);
    const bool stalls = now_ > stall_ms && std::min(writing_since_, applying_since_) < now_ - stall_ms;
    consensus_.set_unfit(stalls || !log_trouble_.empty() || !machine_trouble_.empty());
    consensus_.set_full(log_.bytes(log_.stored(), log_.last()) > kMaxPendingBytes ||
                        log_.bytes(applied_, consensus_.committed()) > kMaxUnappliedBytes);
    consensus_.heed_witness(now_);
    reads_.advance(now_);
    log_.forget_data(applied_);

    const Leadership leadership{consensus_.term(), consensus_.leader(),
                                consensus_.is_leader() && applied_ >= consensus_.term_start()};
    const uint64_t index = log_.members_index(), term = log_.term_at(index);
    if ((index != members_index_ || term != members_term_) && members_ != log_.members())
      members_ = log_.members(), changed = true;
    members_index_ = index, members_term_ = term;
    if (leadership.leader != leadership_.leader && members_.size() > 1) {
      const Member* leader = find_member(members_, leadership.leader);
      std::string said =
          leader ? leader->name + " leads in term " + std::to_string(leadership.term) : "no leader is known";
      later_.push_back([said = std::move(said)] { LOG_INFO("raft", said); });
    }
    changed |= std::exchange(leadership_, leadership) != leadership;
    changed |= std::exchange(removed_, consensus_.removed()) != consensus_.removed();
    if (changed) wake[woken++] = &news_;

    for (Worker& worker : workers_) {
      if (worker.sleeps_until == 0 || (this->*worker.due)() >= worker.sleeps_until) continue;
      worker.sleeps_until = 0;
      wake[woken++] = &worker.wake;
    }
  }
  const auto calls = std::exchange(later_, {});
  mutex_.unlock();
  for (size_t i = 0; i < woken; ++i) wake[i]->notify_all();
  if (changed) machine_.changed();
  for (const auto& call : calls) call();
}

void RunningNode::unlocked(const std::function<void()>& work) {
  release();
  work();
  mutex_.lock();
  now();
}

void RunningNode::pause(Lock& lock, MonoTime until) {
  news_.wait_until(lock, std::min(until, SystemClock().mono() + options_.heartbeat / 2));
  now();
}

void RunningNode::run(Worker& worker) {
  Lock lock(mutex_);
  while (!stopping_) {
    const uint64_t due = (this->*worker.due)();
    if (due <= now()) {
      (this->*worker.work)();
      unlocked([] {});
      continue;
    }
    worker.sleeps_until = due;
    if (worker.work == &RunningNode::on_timer) timer_set_for_ = due;
    if (due == kNever) worker.wake.wait(lock);
    else worker.wake.wait_until(lock, SystemClock().mono() + milliseconds(due - now_));
    worker.sleeps_until = 0;
  }
}

uint64_t RunningNode::timer_due() { return std::min(std::max(consensus_.due(), grace_until_), reads_.due()); }

void RunningNode::on_timer() {
  // Who wakes late first reads what has come meanwhile.
  const uint64_t heartbeat_ms = in_ms(options_.heartbeat);
  const bool late = now_ >= consensus_.due() && now_ - consensus_.due() >= heartbeat_ms;
  if (late && !consensus_.is_leader() && grace_until_ < consensus_.due()) grace_until_ = now_ + 2 * heartbeat_ms;
  if (now_ >= grace_until_) consensus_.tick(now_);
  timer_set_for_ = now_;
}

void RunningNode::receive(MemberId from, std::string_view bytes) {
  using Type = Message::Type;
  std::optional<Message> message = decode_message(bytes);
  if (!message) return;
  mutex_.lock();
  if (consensus_.admit(from, *message)) {
    const Type type = message->type;
    if (type == Type::kProbe || type == Type::kProbeResult) {
      now();  // release() goes by it
      reads_.receive(from, *message);
    } else if (type == Type::kChunk || type == Type::kChunkResult) {
      transfers_.receive(now(), from, std::move(*message));
    } else if (type == Type::kChange) {
      const auto subject = decode_members(message->body);
      if (subject && consensus_.is_leader()) {
        Message result =
            try_change(static_cast<ChangeOp>(std::min<uint64_t>(message->index, UINT8_MAX)), subject->front());
        result.round = message->round;
        consensus_.post(from, std::move(result));
      }
    } else if (type == Type::kChangeResult) {
      if (const auto found = change_results_.find(message->round); found != change_results_.end()) {
        found->second = std::move(message);
        if (found->second->granted || found->second->rejected) news_.notify_all();
      }
    } else {
      consensus_.receive(now(), from, std::move(*message));
    }
  }
  release();
}

void RunningNode::note_trouble(std::string& trouble, const Status& outcome, const char* of) {
  if (outcome.has_value() != trouble.empty()) {
    std::string said = of + (outcome ? " works again" : " fails: " + outcome.error().message);
    later_.push_back([said = std::move(said)] { LOG_WARN("raft", said); });
  }
  trouble = outcome ? "" : of + (" fails: " + outcome.error().message);
}

// Entries that cannot be replaced meanwhile. Gives up the lock if it has to read.
Result<std::vector<LogEntry>> RunningNode::load(uint64_t first, uint64_t last) {
  std::vector<LogEntry> entries;
  std::vector<LogPlace> places;  // those on disk only come first
  entries.reserve(last + 1 - first);
  for (uint64_t index = first; index <= last; ++index) {
    const Log::Slot& slot = log_.at(index);
    entries.push_back({slot.term, slot.type, slot.data});
    if (!slot.data) places.push_back(slot.place);
  }
  Result<Bytes> data = Bytes();
  if (!places.empty()) {
    unlocked([&] {
      for (size_t i = 0; i < places.size() && (data = files_->read(places[i])); ++i) entries[i].data = *data;
    });
  }
  TRY(data);
  return entries;
}

// ---- for the user ----

Leadership RunningNode::leadership() const {
  Lock lock(mutex_);
  return leadership_;
}

Members RunningNode::members() const {
  Lock lock(mutex_);
  return log_.members();
}

NodeStatus RunningNode::status() const {
  Lock lock(mutex_);
  const uint64_t time = const_cast<RunningNode*>(this)->now();
  NodeStatus status;
  status.identity = identity_;
  status.leadership = leadership_;
  status.first_index = log_.base() + 1;
  status.last_index = log_.last();
  status.committed = consensus_.committed();
  status.applied = applied_;
  for (const Member& member : log_.members()) {
    const auto heard = member.id == identity_.id ? time : consensus_.heard_from(member.id);
    status.members.push_back({member, consensus_.match(member.id), std::nullopt, transfers_.sends_to(member.id)});
    if (heard) status.members.back().last_contact = milliseconds(time - *heard);
  }
  status.witness = consensus_.stand_in().report(MonoTime(milliseconds(time)), consensus_.leader());
  status.diverged = consensus_.diverged();
  status.removed = removed_;
  status.trouble = !log_trouble_.empty() ? log_trouble_ : machine_trouble_;
  if (status.trouble.empty()) status.trouble = discard_trouble_;
  for (const std::string& warning : {files_trouble_, transfers_.trouble()})
    if (!warning.empty()) status.warnings.push_back(warning);
  status.syncs = syncs_;
  status.log_bytes = files_->bytes();
  return status;
}

Result<uint64_t> RunningNode::propose(uint64_t term, std::vector<Bytes> entries) {
  std::vector<LogEntry> proposed;
  proposed.reserve(entries.size());
  for (Bytes& data : entries) {
    if (data->size() > kMaxEntryBytes)
      return Error(Reason::kRequestEntityTooLarge, "the write is too large for the Raft log");
    proposed.push_back({term, LogEntry::Type::kCommand, std::move(data)});
  }
  Lock lock(mutex_);
  if (stopping_ || term != consensus_.term() || !consensus_.takes_entries())
    return Error(Reason::kServiceUnavailable, "this server is not the leader, or is transferring leadership");
  if (!log_trouble_.empty()) return Error(Reason::kServiceUnavailable, log_trouble_);
  if (log_.bytes(std::min(log_.stored(), applied_), log_.last()) > kMaxPendingBytes)
    return Error(Reason::kTooManyRequests, "too many writes wait for the servers' disks");
  if (!proposed.empty()) consensus_.submit(now(), std::move(proposed));
  const uint64_t last = log_.last();
  lock.release();
  release();
  return last;
}

void RunningNode::confirm(uint64_t term, Confirmed done) {
  mutex_.lock();
  reads_.ask(now(), term, std::move(done));
  if (stopping_) reads_.fail_all(kStopping);
  release();
}

bool RunningNode::wait_applied(uint64_t index, MonoTime due) {
  Lock lock(mutex_);
  applied_more_.wait_until(lock, due, [&] { return stopping_ || applied_ >= index; });
  return applied_ >= index;
}

Message RunningNode::try_change(ChangeOp op, const Member& subject) {
  const Result<bool> done = consensus_.change(now(), op, subject);
  Message result;
  result.type = Message::Type::kChangeResult;
  result.granted = done && *done;
  result.index = log_.members_index();
  if (!done) result.rejected = static_cast<uint64_t>(done.error().http_code()), result.body = done.error().message;
  return result;
}

// A member that has moved hears from no leader, and asks all.
void RunningNode::request_change(uint64_t request, ChangeOp op, const Member& subject) {
  Message message;
  message.type = Message::Type::kChange;
  message.round = request;
  message.index = static_cast<uint64_t>(op);
  message.body = encode_members({subject});
  if (consensus_.leader()) return consensus_.post(consensus_.leader(), std::move(message));
  for (const Member& member : log_.members())
    if (member.kind == Kind::kVoter && member.id != identity_.id) consensus_.post(member.id, message);
}

Status RunningNode::change(ChangeOp op, const Member& subject, milliseconds timeout) {
  if (!decode_members(encode_members({subject})))
    return Error(Reason::kInvalid, "the member has no ID, or its record is too large");
  const MonoTime due = SystemClock().mono() + timeout;
  const uint64_t request = SystemRandom().next() >> 4;
  Lock lock(mutex_);
  const bool was_member = find_member(log_.members(), subject.id);
  std::optional<Message>& result = change_results_[request];
  const auto decided = [&] { return result && (result->granted || result->rejected); };
  bool asked = false;
  while (!stopping_ && !decided() && SystemClock().mono() < due) {
    asked |= consensus_.leader() != 0;
    if (consensus_.is_leader()) result = try_change(op, subject);
    else request_change(request, op, subject);
    unlocked([] {});
    if (!decided()) pause(lock, due);
  }
  const std::optional<Message> last = std::move(result);
  change_results_.erase(request);

  if (!last && !asked) return Error(Reason::kServiceUnavailable, "the servers have no leader (no quorum)");
  if (!last || !(last->granted || last->rejected))
    return Error(Reason::kTimeout,
                 op == ChangeOp::kPromote
                     ? "the member has not caught up yet, or no majority answers"
                     : "no majority has confirmed the change yet, or a member that it needs waits for a snapshot");
  // Who asks again for a removal hears that there is no such member.
  if (last->rejected && !(op == ChangeOp::kRemove && was_member && last->rejected == 404)) {
    for (Reason reason : {Reason::kNotFound, Reason::kAlreadyExists, Reason::kServiceUnavailable})
      if (last->rejected == static_cast<uint64_t>(reason_code(reason))) return Error(reason, last->body);
    return Error(Reason::kInvalid, last->body);
  }
  // So that members() shows it, if this member is told at all.
  const MonoTime shown = std::min(due, SystemClock().mono() + 2 * options_.election);
  while (!stopping_ && !removed_ && log_.last() < last->index && SystemClock().mono() < shown) pause(lock, shown);
  return {};
}

void RunningNode::step_aside() {
  mutex_.lock();
  consensus_.yield(now());
  release();
}

void RunningNode::hand_over(milliseconds timeout) {
  const MonoTime due = SystemClock().mono() + timeout;
  Lock lock(mutex_);
  consensus_.leave();
  if (!consensus_.is_leader()) return;
  // Its vote may be needed, so it stays until it has heard of the next.
  while (!stopping_ && SystemClock().mono() < due &&
         (consensus_.is_leader() ? consensus_.yield(now()) : !consensus_.leader())) {
    unlocked([] {});
    pause(lock, due);
  }
}

Result<std::unique_ptr<Node>> Node::open(Options options, Transport& transport, StateMachine& machine) {
  auto files = std::make_unique<LogFiles>(options.dir, options.segment_bytes);
  Log entries = TRY(files->load());
  TRY(files->sync());
  if (entries.head().founding) options.applied = std::max(options.applied, entries.base());
  if (options.applied < entries.base())
    return internal_error("the Raft log in " + options.dir + " starts after index " + std::to_string(entries.base()) +
                          ", but the database is at " + std::to_string(options.applied) +
                          ": the database is out of date");
  // The state machine may be ahead of the log. The leader brings what is missing; after a reset there is none.
  const Members members = entries.members();
  if (options.applied > entries.last() && members.size() == 1 && members[0].id == entries.head().id)
    entries.reset(options.applied, entries.term_at(entries.last()), members);
  return std::unique_ptr<Node>(
      new RunningNode(std::move(options), std::move(files), std::move(entries), transport, machine));
}

}  // namespace skerry::raft
