// The implementation of Node, which node.cc and the files of its threads (node_*.cc) share.
#pragma once

#include <map>

#include "lib/base/thread.h"
#include "store/raft/consensus.h"
#include "store/raft/log_files.h"
#include "store/raft/node.h"
#include "store/raft/reads.h"
#include "store/raft/transfers.h"

namespace skerry::raft {

class RunningNode final : public Node {
 public:
  RunningNode(Options options, std::unique_ptr<LogFiles> files, Log entries, Transport& transport,
              StateMachine& machine);
  ~RunningNode() override;
  void start() override;

  Identity identity() const override { return identity_; }
  Leadership leadership() const override;
  Members members() const override;
  NodeStatus status() const override;
  Result<uint64_t> propose(uint64_t term, std::vector<Bytes> entries) override;
  void confirm(uint64_t term, Confirmed done) override;
  bool wait_applied(uint64_t index, MonoTime due) override;
  Status add_member(Member member, milliseconds timeout) override { return change(ChangeOp::kAdd, member, timeout); }
  Status promote(MemberId id, milliseconds timeout) override { return change(ChangeOp::kPromote, named(id), timeout); }
  Status remove_member(MemberId id, milliseconds timeout) override {
    return change(ChangeOp::kRemove, named(id), timeout);
  }
  Status update_member(Member member, milliseconds timeout) override {
    return change(ChangeOp::kUpdate, member, timeout);
  }
  void redirect_witness(MemberId id, const std::string& address) override {
    const Lock lock(mutex_);
    consensus_.stand_in().redirect(id, address);
  }
  void hand_over(milliseconds timeout) override;
  void step_aside() override;
  Status cut_log() override;

 private:
  static constexpr uint64_t kRetryMs = 500;

  using Lock = std::unique_lock<Mutex>;
  // One of the four threads: it calls `work` whenever `due` has come.
  struct Worker {
    uint64_t (RunningNode::*due)();
    void (RunningNode::*work)();
    const char* name;
    ConditionVariable wake = {};
    uint64_t sleeps_until = 0;  // 0: it is awake
    Thread thread = {};
  };

  static Member named(MemberId id) {
    Member member;
    member.id = id;
    return member;
  }
  uint64_t now();
  void release();
  void unlocked(const std::function<void()>& work);
  void pause(Lock& lock, MonoTime until);
  void run(Worker& worker);
  void receive(MemberId from, std::string_view bytes);
  void note_trouble(std::string& trouble, const Status& outcome, const char* of);
  Result<std::vector<LogEntry>> load(uint64_t first, uint64_t last);

  uint64_t timer_due();
  void on_timer();
  uint64_t write_due();
  void write();
  uint64_t appliable() const;
  uint64_t apply_due();
  void apply();
  Result<std::vector<Entry>> load_unapplied();
  Status prepare_discard(Discard discard);
  void install(const Transfers::Arrived& snapshot);
  uint64_t files_due();
  void tend_files();
  Status fetch();
  uint64_t cut_target();
  // From then on a state machine without an index is one that was lost.
  bool ends_founding() const { return log_.head().founding && applied_ > log_.base(); }
  Status cut(uint64_t target);

  Status change(ChangeOp op, const Member& subject, milliseconds timeout);
  void request_change(uint64_t request, ChangeOp op, const Member& subject);
  Message try_change(ChangeOp op, const Member& subject);

  const Options options_;
  const Identity identity_;
  const std::unique_ptr<LogFiles> files_;
  Transport& transport_;
  StateMachine& machine_;
  const MonoTime opened_ = SystemClock().mono();

  mutable Mutex mutex_;                       // all below
  std::vector<std::function<void()>> later_;  // for when the lock is released
  Consensus consensus_;
  Log& log_;
  Reads reads_;
  Transfers transfers_;
  bool started_ = false, stopping_ = false;
  uint64_t now_ = 0, lost_ms_ = 0, timer_set_for_ = kNever, grace_until_ = 0;

  uint64_t applied_, durable_ = 0, syncs_ = 0;
  std::string log_trouble_, machine_trouble_, files_trouble_;
  std::string discard_trouble_;  // It does not make the member unfit, because that would get no further snapshot.
  uint64_t discard_again_at_ = 0;
  uint64_t writing_since_ = kNever, applying_since_ = kNever;
  uint64_t written_at_ = 0, write_again_at_ = 0, apply_again_at_ = 0, files_again_at_ = 0;
  uint64_t unreadable_ = 0;  // up to here the log is cut as soon as it can be: who needs that gets a snapshot
  int purges_ = 0;           // calls of cut_log() that want all cut off

  // What the state machine has been told of.
  Leadership leadership_;
  Members members_;
  uint64_t members_index_ = 0, members_term_ = 0;
  bool removed_ = false;

  std::map<uint64_t, std::optional<Message>> change_results_;  // by request
  ConditionVariable applied_more_, news_;                      // news: of leaders, members and their changes
  Worker workers_[4] = {{&RunningNode::write_due, &RunningNode::write, "raft-log"},
                        {&RunningNode::apply_due, &RunningNode::apply, "raft-apply"},
                        {&RunningNode::files_due, &RunningNode::tend_files, "raft-files"},
                        {&RunningNode::timer_due, &RunningNode::on_timer, "raft-timer"}};
};

}  // namespace skerry::raft
