#include "node/replication/local_copy.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "lib/crypto/sha256.h"

namespace skerry::replication {
namespace {

// Keeps each sync short enough for an SD card to finish it within kStallTimeout.
constexpr uint64_t kMostUnsyncedBytes = 8 << 20;

}  // namespace

std::string hash_block(const Blocks& blocks, size_t index) {
  std::string hash(kHashBytes, is_damaged(blocks.states[index]) ? '\xff' : '\0');
  if (hash[0] == 0 && !is_all_zeros(blocks.block(index)))
    hash = crypt::sha256(blocks.block(index)).substr(0, kHashBytes);
  return hash;
}

LocalCopy::LocalCopy(Disk& disk, StoredCopy stored)
    : disk_(disk), state_(std::move(stored.state)), stamps_(std::move(stored.stamps)) {
  assert(stamps_.size() == extents_in(state_.size));
  distrust_disk();
}

void LocalCopy::distrust_disk() {
  checksums_.doubt(stamps_, state_.checksum_era, state_.size);
  uninspected_bytes_ = 0;
  for (size_t extent = 0; extent < stamps_.size(); ++extent)
    if (stamps_[extent] != 0) uninspected_bytes_ += std::min(kExtentBytes, state_.size - extent * kExtentBytes);
}

bool LocalCopy::is_blank() const {
  return std::ranges::all_of(stamps_, [](Era stamp) { return stamp == 0; });
}

Status LocalCopy::check_usable() const { return failure_.empty() ? Status() : internal_error(failure_); }

Status LocalCopy::note(Status outcome) {
  if (!outcome) failure_ = outcome.error().message;
  return outcome;
}

Status LocalCopy::update(CopyState state) {
  state.scrub.repaired_blocks += std::exchange(unsaved_repairs_, 0);
  if (state == state_) return check_usable();
  // A checkpoint is only true together with the stamps that catching up has raised.
  Status saved = save_stamps();
  if (saved && state.checkpoint > state_.checkpoint) saved = raise_checksum_era(state);
  if (saved) saved = note(disk_.save_state(state));
  if (!saved) {
    state.checkpoint = std::min(state.checkpoint, state_.checkpoint);
    state.checkpoints.truncate_to_common(state_.checkpoints);
  }
  state_ = std::move(state);
  return saved;
}

Status LocalCopy::apply_step(std::string_view step) {
  TRY(save_stamps());
  state_.history.apply_step(step);
  return note(disk_.save_step(state_));
}

Status LocalCopy::raise_checksum_era(CopyState& state) {
  TRY(note(disk_.sync_checksums()));
  TRY(note(disk_.sync()));
  state.flushes_checksums |= !checksums_.has_doubts();
  state.had_all_checksums |= state.flushes_checksums;
  state.checksum_era = state.checkpoint;
  for (size_t extent = 0; extent < stamps_.size(); ++extent)
    if (checksums_.is_in_doubt(extent)) state.checksum_era = std::min(state.checksum_era, stamps_[extent]);
  return {};
}

Status LocalCopy::grow(uint64_t size) {
  TRY(check_usable());
  if (size <= state_.size) return {};
  TRY(note(disk_.grow(size)));
  unsaved_from_ = std::min(unsaved_from_, stamps_.size());
  stamps_.resize(extents_in(size));
  unsaved_to_ = stamps_.size();
  CopyState grown = state_;
  grown.size = size;
  return update(std::move(grown));
}

Status LocalCopy::recover() {
  TRY(note(disk_.recover()));
  TRY(note(disk_.save_stamps(0, stamps_)));
  TRY(note(disk_.save_state(state_)));
  distrust_disk();
  failure_.clear();
  return {};
}

Result<Blocks> LocalCopy::read(uint64_t offset, uint64_t length, BadSector bad_sector) {
  assert(contains(offset, length));
  TRY(check_usable());
  Result<Blocks> blocks = checksums_.read(offset, length);
  if (!blocks && blocks.error().is(Reason::kInvalid) && bad_sector == BadSector::kFailsBlock) {
    TRY(note(disk_.save_state(state_)));
    blocks = checksums_.read_around_errors(offset, length);
  }
  if (!blocks) failure_ = blocks.error().message;
  return blocks;
}

Blocks LocalCopy::inspect_chunk(uint64_t offset) {
  const auto length = static_cast<size_t>(std::min(kChunkBytes, state_.size - offset));
  uninspected_bytes_ -= std::min<uint64_t>(uninspected_bytes_, length);
  disk_.evict(offset, length);
  if (Result<Blocks> blocks = checksums_.read(offset, length)) return std::move(*blocks);
  if (Result<Blocks> blocks = checksums_.read_around_errors(offset, length)) return std::move(*blocks);
  const size_t count = length / kBlockBytes;
  return {offset, std::string(length, '\0'), std::vector<uint32_t>(count), std::vector(count, BlockState::kUnreadable)};
}

Status LocalCopy::confirm(const Blocks& chunk, uint32_t blocks, uint32_t unproven) {
  TRY(check_usable());
  if (unproven != 0) TRY(note_unproven_block());
  const bool had_doubts = checksums_.has_doubts();
  TRY(note(checksums_.confirm(chunk, blocks, unproven)));
  // A pod may read the block now, so another crash must not bring its earlier checksum back.
  if (std::ranges::count(chunk.states, BlockState::kDoubtful) > 0) TRY(note(disk_.sync_checksums()));
  if (!had_doubts || checksums_.has_doubts()) return {};
  CopyState state = state_;
  TRY(raise_checksum_era(state));
  return update(std::move(state));
}

Status LocalCopy::note_damage() {
  if (state_.scrub.damaged_blocks > 0) return {};
  CopyState state = state_;
  state.scrub.damaged_blocks = 1;
  return update(std::move(state));
}

Status LocalCopy::note_unproven_block() {
  if (state_.has_unproven_blocks) return {};
  CopyState state = state_;
  state.has_unproven_blocks = true;
  return update(std::move(state));
}

void LocalCopy::stamp(uint64_t offset, uint64_t length, Era era) {
  assert(contains(offset, length));
  for (size_t extent = offset / kExtentBytes; length > 0 && extent < extents_in(offset + length); ++extent) {
    if (stamps_[extent] >= era) continue;
    stamps_[extent] = era;
    unsaved_from_ = std::min(unsaved_from_, extent);
    unsaved_to_ = std::max(unsaved_to_, extent + 1);
  }
}

Status LocalCopy::save_stamps() {
  TRY(check_usable());
  if (unsaved_from_ >= unsaved_to_) return {};
  TRY(note(disk_.save_stamps(unsaved_from_, std::span(stamps_).subspan(unsaved_from_, unsaved_to_ - unsaved_from_))));
  unsaved_from_ = SIZE_MAX;
  unsaved_to_ = 0;
  return {};
}

Status LocalCopy::begin_change(uint64_t offset, uint64_t length, Era era) {
  stamp(offset, length, era);
  TRY(save_stamps());
  has_unsynced_checksums_ = true;
  // Catching up writes with the stamps of earlier eras.
  for (size_t extent = offset / kExtentBytes; extent < extents_in(offset + length); ++extent) {
    if (stamps_[extent] >= state_.checksum_era) continue;
    CopyState state = state_;
    state.checksum_era = stamps_[extent];
    TRY(update(std::move(state)));
  }
  return {};
}

Status LocalCopy::write_marked(uint64_t offset, std::string_view block, BlockState state, Era era) {
  TRY(begin_change(offset, block.size(), era));
  if (state == BlockState::kLost) TRY(note_damage());
  if (state == BlockState::kUnproven) TRY(note_unproven_block());
  return note(checksums_.write_marked(offset, block, state));
}

Status LocalCopy::write(uint64_t offset, std::string_view bytes, Era era) {
  TRY(begin_change(offset, bytes.size(), era));
  TRY(note(checksums_.write(offset, bytes)));
  unsynced_bytes_ += bytes.size();
  return unsynced_bytes_ < kMostUnsyncedBytes ? Status() : sync();
}

Status LocalCopy::zero(uint64_t offset, uint64_t length, Era era) {
  TRY(begin_change(offset, length, era));
  return note(checksums_.zero(offset, length));
}

Status LocalCopy::sync() {
  TRY(check_usable());
  unsynced_bytes_ = 0;
  TRY(note(disk_.sync()));
  return sync_checksums_if_allowed();
}

Status LocalCopy::sync_checksums_if_allowed() {
  if (!has_unsynced_checksums_) return {};
  // No majority can correct the last copy that is in sync, but its checksums let a stale copy do so.
  const bool is_degraded = state_.record.count_in_sync() == 1 && state_.record.copies.size() > 1;
  if (!checksum_budget_.take() && !is_degraded) {
    if (!state_.flushes_checksums) return {};
    CopyState state = state_;
    state.flushes_checksums = false;
    return update(std::move(state));
  }
  has_unsynced_checksums_ = false;
  return note(disk_.sync_checksums());
}

void LocalCopy::tick(MonoTime now) {
  if (checksum_budget_.refill(now) && unsynced_bytes_ == 0 && failure_.empty()) (void)sync_checksums_if_allowed();
}

}  // namespace skerry::replication
