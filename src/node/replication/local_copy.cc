#include "node/replication/local_copy.h"

#include <algorithm>
#include <cassert>
#include <cstring>
#include <utility>

#include "lib/crypto/sha256.h"

namespace skerry::replication {
namespace {

// Keeps each sync short enough for an SD card to finish it within kStallTimeout.
constexpr uint64_t kMostUnsyncedBytes = 8 << 20;

}  // namespace

std::string hash_block(std::string_view block) {
  const bool is_zero = block.empty() || (block[0] == 0 && std::memcmp(&block[0], &block[0] + 1, block.size() - 1) == 0);
  return is_zero ? std::string(kHashBytes, '\0') : crypt::sha256(block).substr(0, kHashBytes);
}

LocalCopy::LocalCopy(Disk& disk, StoredCopy stored)
    : disk_(disk), state_(std::move(stored.state)), stamps_(std::move(stored.stamps)) {
  assert(stamps_.size() == extents_in(state_.size));
}

Status LocalCopy::check_usable() const { return failure_.empty() ? Status() : internal_error(failure_); }

Status LocalCopy::note(Status outcome) {
  if (!outcome) failure_ = outcome.error().message;
  return outcome;
}

Status LocalCopy::update(CopyState state) {
  if (state == state_) return check_usable();
  // A checkpoint is only true together with the stamps that catching up has raised.
  Status saved = save_stamps();
  if (saved) saved = note(disk_.save_state(state));
  if (!saved) state.checkpoint = std::min(state.checkpoint, state_.checkpoint);
  state_ = std::move(state);
  return saved;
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
  failure_.clear();
  return {};
}

Status LocalCopy::read(uint64_t offset, std::span<char> out) {
  assert(contains(offset, out.size()));
  TRY(check_usable());
  return note(disk_.read(offset, out));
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

Status LocalCopy::write(uint64_t offset, std::string_view bytes, Era era) {
  stamp(offset, bytes.size(), era);
  TRY(save_stamps());
  TRY(note(disk_.write(offset, bytes)));
  unsynced_bytes_ += bytes.size();
  return unsynced_bytes_ < kMostUnsyncedBytes ? Status() : sync();
}

Status LocalCopy::zero(uint64_t offset, uint64_t length, Era era) {
  stamp(offset, length, era);
  TRY(save_stamps());
  return note(disk_.zero(offset, length));
}

Status LocalCopy::sync() {
  TRY(check_usable());
  unsynced_bytes_ = 0;
  return note(disk_.sync());
}

}  // namespace skerry::replication
