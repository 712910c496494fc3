// The thread "raft-log", which writes the log.
#include <algorithm>

#include "store/raft/running_node.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kNotesDelayMs = 250;  // The commit index waits this long for another write to join.

}  // namespace

uint64_t RunningNode::write_due() {
  if (log_.wants_write()) return write_again_at_;
  // After a power cut, only the stored commit index tells acknowledged entries from those that may be replaced.
  const bool stores_notes = log_.has_unstored_notes() && (members_.size() > 1 || !log_trouble_.empty());
  return stores_notes ? std::max(write_again_at_, written_at_ + kNotesDelayMs) : kNever;
}

void RunningNode::write() {
  const LogBatch batch = log_.begin_write();
  Result<std::vector<LogPlace>> places = std::vector<LogPlace>();
  writing_since_ = now_;
  unlocked([&] { places = files_->write(batch); });
  writing_since_ = kNever;
  note_trouble(log_trouble_, places ? Status() : places.error(), "writing the log");
  write_again_at_ = places ? 0 : now_ + kRetryMs;
  if (!places) return log_.write_failed(batch);
  ++syncs_;
  written_at_ = now_;
  consensus_.written(now_, batch, *places);
}

}  // namespace skerry::raft
