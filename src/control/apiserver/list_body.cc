#include "control/apiserver/list_body.h"

#include <utility>

namespace skerry::apiserver {

ListBody::ListBody(const registry::Registry& registry, api::ResourcePtr row,
                   std::shared_ptr<registry::ListSnapshot> snapshot, ListEncoder encoder, size_t keep_bytes)
    : registry_(registry),
      row_(std::move(row)),
      snapshot_(std::move(snapshot)),
      encoder_(std::move(encoder)),
      keep_bytes_(keep_bytes),
      phase_(encoder_.needs_item_bytes() ? Phase::kMeasuring : Phase::kItems) {
  if (phase_ == Phase::kItems) ready_.push_back(encoder_.head(snapshot_->size(), 0));
}

Result<std::vector<Bytes>> ListBody::step() {
  if (phase_ == Phase::kMeasuring) {
    TRY(measure_batch());
    return std::vector<Bytes>();
  }
  if (phase_ == Phase::kItems && ready_.empty()) TRY(encode_chunk());
  return take_chunk();
}

size_t ListBody::held_bytes() const {
  size_t bytes = ready_bytes_;
  if (registry::is_converted(*row_))
    for (const api::ObjectPtr& object : batch_) bytes += object->size();
  return bytes;
}

Status ListBody::read_batch() {
  const auto stored = TRY(snapshot_->read(next_to_read_, SIZE_MAX, kBatchBytes));
  auto shown = TRY(registry_.show_some(*row_, stored, kBatchBytes));
  next_to_read_ += shown.size();
  batch_.assign(std::move_iterator(shown.begin()), std::move_iterator(shown.end()));
  return {};
}

Status ListBody::measure_batch() {
  TRY(read_batch());
  for (std::string chunk; !batch_.empty(); chunk.clear()) {
    size_t count = 0;
    for (; !batch_.empty() && (count == 0 || chunk.size() + batch_.front()->size() < kChunkBytes); ++count) {
      encoder_.append_item(*batch_.front(), chunk);
      batch_.pop_front();
    }
    measured_bytes_ += chunk.size();
    if (measured_bytes_ > keep_bytes_) continue;
    encoded_count_ += count;
    encoded_bytes_ = ready_bytes_ = measured_bytes_;
    ready_.push_back(make_bytes(chunk));  // The copy has no spare capacity.
  }
  if (next_to_read_ < snapshot_->size()) return {};
  ready_.push_front(encoder_.head(snapshot_->size(), measured_bytes_));
  next_to_read_ = encoded_count_;
  phase_ = Phase::kItems;
  return {};
}

bool ListBody::join_small_items() {
  std::string chunk;
  for (; !batch_.empty() && chunk.size() + batch_.front()->size() < kChunkBytes; batch_.pop_front()) {
    if (chunk.empty()) chunk.reserve(kChunkBytes);
    if (encoded_count_++ > 0) chunk += *encoder_.separator();
    encoder_.append_item(*batch_.front(), chunk);
  }
  if (chunk.empty()) return false;
  ready_bytes_ += chunk.size();
  ready_.push_back(make_bytes(std::move(chunk)));
  return true;
}

Status ListBody::encode_chunk() {
  snapshot_->release_before(encoded_count_);
  if (batch_.empty() && next_to_read_ < snapshot_->size()) TRY(read_batch());
  const bool has_joined = encoder_.is_as_stored() && join_small_items();
  for (size_t bytes = 0; !has_joined && !batch_.empty() && bytes < kChunkBytes; batch_.pop_front()) {
    if (encoded_count_++ > 0) ready_.push_back(encoder_.separator());
    const api::Object& object = *batch_.front();
    Bytes item = encoder_.item(object);
    bytes += item->size();
    encoded_bytes_ += item->size();
    const bool is_shared = encoder_.is_as_stored() && !registry::is_converted(*row_) && item == object.bytes();
    if (!is_shared) ready_bytes_ += item->size();
    ready_.push_back(std::move(item));
  }
  const bool last = encoded_count_ == snapshot_->size();
  if (encoder_.needs_item_bytes() && (last ? encoded_bytes_ != measured_bytes_ : encoded_bytes_ >= measured_bytes_))
    return internal_error("the conversion webhook returned different metadata for the same objects");
  if (!last) return {};
  ready_.push_back(encoder_.tail(encoded_count_));
  phase_ = Phase::kEnded;
  return {};
}

// A large item is copied in slices, so that little waits in the connection and the HTTP server never has to close it to
// free memory.
std::vector<Bytes> ListBody::take_chunk() {
  std::vector<Bytes> chunk;
  for (size_t bytes = 0; !ready_.empty() && bytes < kChunkBytes;) {
    const Bytes& front = ready_.front();
    chunk.push_back(front->size() <= kChunkBytes ? front : make_bytes(front->substr(ready_offset_, kChunkBytes)));
    bytes += chunk.back()->size();
    ready_offset_ += chunk.back()->size();
    if (ready_offset_ < front->size()) continue;
    ready_offset_ = 0;
    ready_.pop_front();
  }
  if (ready_.empty()) ready_bytes_ = 0;
  return chunk;
}

}  // namespace skerry::apiserver
