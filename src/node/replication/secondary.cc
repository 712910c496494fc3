#include "node/replication/secondary.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/replication/block_vote.h"
#include "node/replication/divergence.h"
#include "node/replication/verifier.h"

namespace skerry::replication {
namespace {

Status require_valid(bool valid) { return valid ? Status() : Error(Reason::kBadRequest, "unexpected message"); }

}  // namespace

void Secondary::check_session() {
  if (link_ != 0 && (term_ < copy_.state().term || !copy_.failure().empty())) links_.close(std::exchange(link_, 0));
}

void Secondary::on_message(LinkId link, const Message& message) {
  check_session();
  const Status done = message.type == MessageType::kHello ? greet(link, message)
                      : link == link_                     ? apply(message)
                                                          : require_valid(false);
  if (done) return links_.push();
  links_.close(link);
  if (link == link_) link_ = 0;
}

Status Secondary::greet(LinkId link, const Message& hello) {
  TRY(require_valid(hello.length <= api::replication::kLargestVolume && hello.length % kBlockBytes == 0));
  CopyState state = copy_.state();
  // A primary saves each checkpoint before it sends it. If it lacks one of its own, its disk was rolled back. With
  // histories, the Replica has already found that it lacks no write.
  const bool is_rolled_back =
      hello.lineage == state.lineage && term_of_era(state.checkpoint) == hello.term && state.checkpoint > hello.era;
  const bool has_histories =
      hello.sequence >= kProtocolRevision && state.history.acknowledged != 0 && state.is_history_shared;
  if (hello.term < state.term || (is_rolled_back && !has_histories)) {
    links_.send(link, {.type = MessageType::kRejected, .term = state.term});
    return {};
  }
  state.term = hello.term;
  // This primary's pods may read a block whose checksum is outdated here.
  if (copy_.has_doubts()) state.flushes_checksums = false;
  if (hello.sequence < kProtocolRevision) {
    state.history = {};  // This primary does not continue it.
    state.is_history_shared = false;
  }
  if (std::exchange(state.lineage, hello.lineage) != hello.lineage || is_rolled_back) {
    state.checkpoint = 0;
    state.checkpoints = {};
  }
  const CheckpointLog of_primary = TRY(CheckpointLog::decode(split_hello(hello).checkpoints, hello.era));
  state.checkpoints.truncate_to_common(of_primary);
  TRY(copy_.update(state));
  TRY(copy_.grow(hello.length));
  if (link_ != link) links_.close(link_);
  link_ = link;
  term_ = hello.term;
  is_current_ = false;

  const Era common = std::max<Era>(1, state.checkpoints.last());
  const std::vector<Era>& stamps = copy_.stamps();
  std::string changed((stamps.size() + 7) / 8, '\0');
  for (size_t extent = 0; extent < stamps.size(); ++extent)
    if (stamps[extent] >= common) changed[extent / 8] |= static_cast<char>(1 << (extent % 8));
  links_.send(link, {.type = MessageType::kWelcome,
                     .attached = lacks_writes_of(hello, state),
                     .era = common,
                     .offset = copy_.needs_scrub() ? 1U : 0U,
                     .length = copy_.state().size,
                     .sequence = kProtocolRevision,
                     .payload = changed});
  return {};
}

Status Secondary::apply(const Message& message) {
  TRY(require_valid(term_of_era(message.era) <= term_));
  switch (message.type) {
    case MessageType::kWrite:
    case MessageType::kWriteLost:
    case MessageType::kWriteUnproven:
    case MessageType::kZero:
      return change(message);
    case MessageType::kHistory:
      return adopt_history(message);
    case MessageType::kVerify: {
      const std::string answer = TRY(answer_verification(copy_, message));
      links_.send(link_, {.type = MessageType::kVerified, .sequence = message.sequence, .payload = answer});
      return {};
    }
    case MessageType::kFlush:
      TRY(flush(message));
      links_.send(link_, {.type = MessageType::kFlushed, .sequence = message.sequence});
      return {};
    case MessageType::kCheckpoint: {
      CopyState state = copy_.state();
      state.checkpoint = message.era;
      state.checkpoints = TRY(CheckpointLog::decode(message.payload, message.era));
      if (message.sequence >= kProtocolRevision) state.scrub.damaged_blocks = message.length;
      return copy_.update(std::move(state));
    }
    case MessageType::kCompare:
      return compare(message);
    case MessageType::kResize:
      TRY(require_valid(message.length <= api::replication::kLargestVolume && message.length % kBlockBytes == 0));
      return copy_.grow(message.length);
    default:
      return require_valid(false);
  }
}

Status Secondary::mark_partial() {
  if (is_current_ || copy_.state().is_partial || copy_.state().record.is_in_sync(node_)) return {};
  CopyState state = copy_.state();
  state.is_partial = true;
  return copy_.update(std::move(state));
}

Status Secondary::change(const Message& message) {
  const uint64_t length = message.type == MessageType::kZero ? message.length : message.payload.size();
  TRY(require_valid(copy_.contains(message.offset, length)));
  TRY(mark_partial());
  if (message.type == MessageType::kWrite) return copy_.write(message.offset, message.payload, message.era);
  if (message.type == MessageType::kZero) return copy_.zero(message.offset, length, message.era);
  TRY(require_valid(message.offset % kBlockBytes == 0 && length == kBlockBytes));
  const Blocks own = TRY(copy_.read(message.offset, length));
  const bool may_be_good =
      own.states[0] == BlockState::kGood || (!is_damaged(own.states[0]) && !is_all_zeros(own.data));
  const bool loses_block = may_be_good && own.data != message.payload;
  if (message.type == MessageType::kWriteUnproven && !(loses_block && differs_in_one_byte(own.data, message.payload))) {
    if (loses_block) TRY(copy_.keep_block(message.offset, own.data));
    return copy_.write_marked(message.offset, message.payload, BlockState::kUnproven, message.era);
  }
  if (loses_block) {
    // One that is in sync is dropped first, as it cannot catch up.
    has_last_good_block_ = !copy_.state().record.is_in_sync(node_);
    return Error(Reason::kConflict, "a damaged block would replace a good one");
  }
  return copy_.write_marked(message.offset, message.payload, BlockState::kLost, message.era);
}

Status Secondary::flush(const Message& message) {
  if (!message.payload.empty()) return copy_.apply_step(message.payload);
  // Catching up may have raised stamps without writing anything.
  TRY(copy_.save_stamps());
  TRY(copy_.sync());
  return {};
}

Status Secondary::adopt_history(const Message& message) {
  if (!std::exchange(is_current_, true)) TRY(copy_.sync());
  CopyState state = copy_.state();
  state.history = TRY(History::decode(message.payload));
  state.is_history_shared = message.attached;
  state.is_partial = false;
  return copy_.update(std::move(state));
}

Status Secondary::compare(const Message& request) {
  TRY(require_valid(request.length <= kCompareBytes && copy_.contains(request.offset, request.length)));
  if (!copy_.state().is_partial && copy_.is_blank()) TRY(mark_partial());
  // This copy may later help another to catch up, so it must know of all that the primary knows to have changed.
  copy_.stamp(request.offset, request.length, request.era);
  const Blocks blocks = TRY(copy_.read(request.offset, request.length));
  std::string hashes;
  for (size_t i = 0; i < blocks.count(); ++i) hashes += hash_block(blocks, i);
  links_.send(link_,
              {.type = MessageType::kHashes, .offset = request.offset, .length = request.length, .payload = hashes});
  return {};
}

}  // namespace skerry::replication
