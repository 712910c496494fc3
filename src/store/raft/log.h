// Log: the entries behind the base, and what else a member must not forget. Knows what is on disk and where, and does
// no input or output (log_files.h). Holds the data of entries only while they are not stored, or soon needed.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "lib/base/bytes.h"
#include "store/raft/member.h"
#include "store/raft/message.h"

namespace skerry::raft {

struct LogHead {
  MemberId id = 0;
  uint64_t cluster = 0;
  uint64_t term = 0;
  MemberId vote = 0;
  // All up to here is committed, and on the state machine's disk. 0: a joiner that waits for its first snapshot.
  uint64_t base = 0, base_term = 0;
  bool founding = false;  // the state machine was there before the log, and may not know that it stands at `base`
  Members members;        // as of `base`
};

// Where an entry's data lie.
struct LogPlace {
  uint64_t offset = 0;
  uint32_t segment = 0, size = 0, checksum = 0;
};

// What one write brings to the disk, whole or not at all.
struct LogBatch {
  std::optional<LogHead> head;
  bool discards = false;   // all entries that were there
  bool continued = false;  // this empty one ends its file, and the next file has been begun
  uint64_t first = 0;      // `entries` begin here, and replace all from here on
  std::vector<LogEntry> entries;
  uint64_t committed = 0;  // see Log::known_committed(); earlier versions do not write it
};

class Log {
 public:
  struct Slot {
    uint64_t term = 0;
    uint64_t end = 0;  // a running sum of sizes
    Bytes data;        // null: at `place` only
    LogPlace place;
    LogEntry::Type type = LogEntry::Type::kCommand;
  };

  const LogHead& head() const { return head_; }
  uint64_t base() const { return head_.base; }
  uint64_t last() const { return before_ + slots_.size(); }
  uint64_t stored() const { return stored_; }
  uint64_t term_at(uint64_t index) const;  // 0 outside of base() to last()
  const Slot& at(uint64_t index) const { return slots_[index - before_ - 1]; }
  uint64_t bytes(uint64_t after, uint64_t upto) const;  // of those that are there
  // The last of the entries from `first` to `upto` that fit into `room`; `first` does in any case.
  uint64_t fitting(uint64_t first, uint64_t upto, uint64_t room) const;

  const Members& members() const { return members_at(UINT64_MAX); }
  const Members& members_at(uint64_t index) const;
  uint64_t members_index() const { return changes_.empty() ? head_.base : changes_.back().first; }

  // A term, a vote or a reset is not on disk yet.
  bool owes_promise() const { return promises_stored_ != promises_; }
  // The disk still has entries that were replaced.
  bool diverges() const { return stored_ < replaced_at_ || discards_; }

  // The last entry that is known to be committed.
  uint64_t known_committed() const;
  void note_committed(uint64_t index);
  // Whether the disk lacks that index. It is stored with the next write, but wants_write() ignores it.
  bool has_unstored_notes() const;

  void set_vote(uint64_t term, MemberId vote);
  void set_cluster(uint64_t cluster);
  void append(uint64_t index, LogEntry entry);  // behind the base, and without a gap; replaces all from there on
  void cut(uint64_t index);                     // which is stored
  void reset(uint64_t index, uint64_t term, Members members);
  void end_founding();
  void touch() { head_changed_ = true; }  // so that something is written
  void forget_data(uint64_t applied);

  // One batch at a time is under way.
  bool wants_write() const { return head_changed_ || stored_ < last(); }
  LogBatch begin_write();
  void written(const LogBatch& batch, const std::vector<LogPlace>& places);
  void write_failed(const LogBatch& batch);

  // While the files are read, of which the oldest may be gone. False: it does not follow on what came before.
  bool replay(const LogBatch& batch, const std::vector<LogPlace>& places);
  bool end_replay();

 private:
  uint64_t end_of(uint64_t index) const;
  void drop_upto(uint64_t index);
  void drop_from(uint64_t index);

  LogHead head_;
  uint64_t before_ = 0;  // the index before the first slot: the base, but during a replay
  uint64_t end_before_ = 0;
  std::deque<Slot> slots_;
  std::vector<std::pair<uint64_t, Members>> changes_;  // entries of the type kMembers

  uint64_t stored_ = 0, writing_ = 0, replaced_at_ = 0;
  uint64_t committed_ = 0, committed_stored_ = 0;
  uint64_t forgotten_ = 0;  // no data are held up to here
  uint64_t promises_ = 0, promises_writing_ = 0, promises_stored_ = 0;
  bool head_changed_ = false, discards_ = false;
};

}  // namespace skerry::raft
