#include "store/replicated/replicated_store.h"

#include <algorithm>
#include <atomic>
#include <optional>

#include "store/replicated/discard.h"
#include "store/replicated/leader.h"
#include "store/store/snapshots.h"

namespace skerry::replica {
namespace {

constexpr size_t kMostTransactionBytes = 24 << 20;
constexpr milliseconds kFlushIfPossible{2000};
constexpr seconds kAskEvery{1};

// Wires the parts together, and owns the thread "replica": it decides, and applies heartbeats between entries.
class MemberStore final : public ReplicatedStore, private raft::StateMachine {
 public:
  MemberStore(Options options, raft::Transport& transport, std::unique_ptr<store::Copy> copy)
      : options_(std::move(options)),
        transport_(transport),
        copy_(std::move(copy)),
        requests_(options_, origin_, sender()),
        applier_(options_, origin_, *copy_, requests_) {}

  Status start() {
    raft::Node::Options options = options_.raft;
    options.applied = copy_->applied().index;
    options.applied_term = copy_->applied().term;
    owned_node_ = TRY(raft::Node::open(std::move(options), transport_, *this));
    node_ = owned_node_.get();
    self_ = node_->identity().id;
    leader_.emplace(Leader::Parts{options_, origin_, *copy_, *node_, requests_, applier_, sender(),
                                  [this](const Message& message) { send_to_rest(message); }});
    transport_.on_receive(raft::Channel::kReplica, [this](raft::MemberId from, std::string_view bytes) {
      if (auto message = decode(bytes)) receive(from, std::move(*message));
    });
    node_->start();
    changed();
    thread_ = Thread("replica", [this] { run(); });
    return {};
  }

  ~MemberStore() override {
    if (!node_) return;
    transport_.on_receive(raft::Channel::kReplica, nullptr);
    {
      std::lock_guard lock(role_mutex_);
      stopping_ = true;
    }
    wake();
    thread_.join();
    owned_node_.reset();
  }

  raft::Node& node() override { return *node_; }

  void set_listener(store::Listener listener) override { (void)applier_.follow(std::move(listener), nullptr); }
  Status follow(store::Listener listener, store::Reload reload) override {
    return applier_.follow(std::move(listener), std::move(reload));
  }
  Result<int64_t> commit(store::Transaction transaction) override {
    TRY(store::check_bounds(transaction));
    if (bytes_of(transaction) > kMostTransactionBytes)
      return Error(Reason::kRequestEntityTooLarge, "the write is too large");
    return requests_.run(Kind::kCommit, std::move(transaction));
  }
  Status barrier() override { return ask(Kind::kBarrier); }
  Status flush() override { return ask(Kind::kFlushNow); }
  std::optional<MonoTime> out_of_touch_since() const override { return requests_.out_of_touch_since(); }
  store::Role role() const override { return role_; }
  void on_role_change(std::function<void()> changed) override {
    std::lock_guard lock(role_mutex_);
    role_changed_ = std::move(changed);
  }

  int64_t revision() const override { return applier_.revision(); }
  int64_t compacted() const override { return copy_->compacted(); }
  Result<store::Value> get(std::string_view key) override { return copy_->get(key); }
  Result<store::Page> read(std::string_view prefix, std::string_view after, size_t limit, int64_t at) override {
    return copy_->read(prefix, after, limit, at);
  }
  Result<std::vector<store::Change>> changes_since(int64_t revision, std::string_view prefix, size_t limit) override {
    return copy_->changes_since(revision, prefix, limit);
  }
  Status compact(int64_t revision) override { return copy_->compact(revision); }
  Status reseal() override {
    std::unique_lock lock(replaced_mutex_);
    remove_discard_draft(options_);
    Status resealed = copy_->reseal();
    lock.unlock();
    if (options_.store.cipher) TRY(node_->cut_log());  // its entries stay as they were written
    return resealed;
  }
  Status snapshot(const std::string& path) override {
    (void)requests_.run(Kind::kFlushNow, {}, kFlushIfPossible);  // without a majority it is wanted most
    (void)TRY(store::save_snapshot(options_.store.path, path, {}));
    return {};
  }
  Stats stats() const override {
    Stats stats = copy_->stats();
    stats.bytes_on_disk += static_cast<int64_t>(node_->status().log_bytes);
    return stats;
  }

 private:
  Status apply(std::span<const raft::Entry> entries) override { return after_change(applier_.apply(entries)); }
  Status install_snapshot(const std::string& path, uint64_t) override { return after_change(applier_.install(path)); }
  Result<bool> prepare_discard(const raft::Discard& discard) override {
    const std::lock_guard lock(replaced_mutex_);
    return keep_discarded_writes(options_, *copy_, discard);
  }
  Result<uint64_t> make_durable() override { return copy_->make_durable(); }
  Result<uint64_t> save_snapshot(const std::string& path) override {
    (void)TRY(store::save_snapshot(options_.store.path, path, {}));
    return TRY(store::position_of(path)).index;
  }
  void changed() override {
    {
      std::lock_guard lock(role_mutex_);
      if (stopping_) return;
      leadership_ = node_->leadership();
      const raft::Members members = node_->members();
      const bool others_vote = std::ranges::any_of(members, [this](const raft::Member& member) {
        return member.id != self_ && member.kind != raft::Kind::kLearner;
      });
      requests_.set_leadership(leadership_, !members.empty() && !others_vote);
      rest_.clear();
      for (const raft::Member& member : members)
        if (member.id != self_ && member.kind != raft::Kind::kWitness) rest_.push_back(member.id);
      note_role();
    }
    wake();
  }

  Status after_change(Status done) {
    if (requests_.progress().stale || gather_waits_) wake();
    std::lock_guard lock(role_mutex_);
    note_role();
    return done;
  }

  // With role_mutex_.
  void note_role() {
    const bool leads = leadership_.leads && applier_.taken_over() == leadership_.term;
    const store::Role role = leads ? store::Role::kLeads : store::Role::kFollows;
    if (role_.exchange(role) != role && role_changed_) role_changed_();
  }

  Status ask(Kind kind) {
    (void)TRY(requests_.run(kind));
    return {};
  }

  Requests::Send sender() {
    return [this](raft::MemberId to, Message message) { send(to, std::move(message)); };
  }
  void send(raft::MemberId to, Message message) {
    if (to == self_) receive(to, std::move(message));
    else transport_.send(to, raft::Channel::kReplica, encode(message));
  }
  void send_to_rest(const Message& message) {
    std::lock_guard lock(role_mutex_);
    if (rest_.empty()) return;
    const Bytes bytes = encode(message);
    for (const raft::MemberId to : rest_) transport_.send(to, raft::Channel::kReplica, bytes);
  }

  void receive(raft::MemberId from, Message message) {
    bool has_work = false;
    switch (message.kind) {
      case Kind::kAnswer:
        requests_.answered(message);
        [[fallthrough]];
      case Kind::kTick:
        has_work = applier_.expect(message.position);
        break;
      case Kind::kBeat:
        has_work = applier_.hold(std::move(message));
        break;
      case Kind::kGather: {
        std::lock_guard lock(wake_mutex_);
        if (message.position.term < gather_.term) break;
        gather_ = message.position;
        gatherer_ = from;
        has_work = gather_waits_ = true;
        break;
      }
      default:
        has_work = leader_->receive(from, std::move(message));
    }
    if (has_work) wake();
  }

  void wake() {
    std::lock_guard lock(wake_mutex_);
    if (!std::exchange(woken_, true)) wake_.notify_one();
  }

  void run() {
    while (!stopping_) {
      MonoTime due = applier_.work();
      answer_gather();
      due = std::min(due, ask_for_flush());
      due = std::min(due, leader_->work());
      std::unique_lock lock(wake_mutex_);
      if (due == MonoTime::max()) wake_.wait(lock, [&] { return woken_; });
      else wake_.wait_until(lock, due, [&] { return woken_; });
      woken_ = false;
    }
  }

  // Not before this member has what the leader has: an earlier takeover may have dropped its heartbeats for good.
  void answer_gather() {
    if (!gather_waits_) return;
    const uint64_t index = requests_.progress().at.index;
    std::unique_lock lock(wake_mutex_);
    if (index < gather_.index) return;
    gather_waits_ = false;
    const Position asked = gather_;
    const raft::MemberId to = gatherer_;
    lock.unlock();
    for (const Bytes& part : encode_in_parts({Kind::kGathered, asked}, copy_->heartbeats(asked.beat)))
      transport_.send(to, raft::Channel::kReplica, part);
  }

  MonoTime ask_for_flush() {
    const Progress progress = requests_.progress();
    if (!progress.missing) return MonoTime::max();
    const MonoTime now = SystemClock().mono();
    if (const raft::Leadership leadership = node_->leadership(); now >= ask_at_ && leadership.leader != 0) {
      ask_at_ = now + kAskEvery;
      send(leadership.leader, {Kind::kMissed, {leadership.term, progress.at.index, 0}});
    }
    return now < ask_at_ ? ask_at_ : MonoTime::max();
  }

  const Options options_;
  const uint64_t origin_ = raft::new_id();
  raft::Transport& transport_;
  const std::unique_ptr<store::Copy> copy_;
  Requests requests_;
  Applier applier_;
  std::optional<Leader> leader_;
  raft::Node* node_ = nullptr;  // also while it stops
  std::unique_ptr<raft::Node> owned_node_;
  raft::MemberId self_ = 0;
  MonoTime ask_at_;  // the thread's

  Mutex replaced_mutex_;  // guards the stores that are set aside

  Mutex role_mutex_;  // guards these
  raft::Leadership leadership_;
  std::vector<raft::MemberId> rest_;
  std::function<void()> role_changed_;
  std::atomic<store::Role> role_{store::Role::kFollows};
  std::atomic<bool> stopping_{false};

  Mutex wake_mutex_;  // guards these
  ConditionVariable wake_;
  bool woken_ = false;
  Position gather_;
  raft::MemberId gatherer_ = 0;
  std::atomic<bool> gather_waits_{false};

  Thread thread_;
};

}  // namespace

Result<raft::Identity> found_cluster(const Options& options, raft::Member self, const Clock& clock) {
  if (raft::read_identity(options.raft.dir))
    return Error(Reason::kAlreadyExists, options.raft.dir + " is a member's already");
  TRY(store::forget_position(options.store, clock));
  return raft::bootstrap(options.raft.dir, std::move(self));
}

Result<std::unique_ptr<ReplicatedStore>> open_replicated_store(Options options, raft::Transport& transport,
                                                               const Clock& clock) {
  auto copy = TRY(store::open_copy(options.store, clock));
  auto member = std::make_unique<MemberStore>(std::move(options), transport, std::move(copy));
  TRY(member->start());
  return std::unique_ptr<ReplicatedStore>(std::move(member));
}

}  // namespace skerry::replica
