// ListBody: the body of a large list response, produced from a snapshot in small steps.
//
// It converts one batch of objects and encodes one item at a time, so its memory does not depend on the length of the
// list. Protobuf takes two passes: the first finds the length, and keeps as many encoded items as it is allowed to.
//
// One thread at a time. A step may wait for a conversion webhook.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "control/apiserver/list_encoder.h"
#include "control/registry/list_snapshot.h"
#include "control/registry/registry.h"

namespace skerry::apiserver {

class ListBody {
 public:
  static constexpr size_t kChunkBytes = 64 << 10;   // a step returns less than twice as much
  static constexpr size_t kBatchBytes = 256 << 10;  // of objects that a step converts, plus one object

  // `keep_bytes`: how much protobuf the first pass may keep for the second.
  ListBody(const registry::Registry& registry, api::ResourcePtr row, std::shared_ptr<registry::ListSnapshot> snapshot,
           ListEncoder encoder, size_t keep_bytes);

  // The next bytes, which may be none. After an Error the body cannot be completed.
  Result<std::vector<Bytes>> step();
  bool done() const { return phase_ == Phase::kEnded && ready_.empty(); }
  // The memory that it holds until the next step, beside the snapshot.
  size_t held_bytes() const;
  registry::ListSnapshot& snapshot() { return *snapshot_; }

 private:
  enum class Phase { kMeasuring, kItems, kEnded };

  Status read_batch();
  Status measure_batch();
  // Copies the next items into one chunk, with one allocation. False if the first is too large for that.
  bool join_small_items();
  Status encode_chunk();
  std::vector<Bytes> take_chunk();

  const registry::Registry& registry_;
  const api::ResourcePtr row_;
  const std::shared_ptr<registry::ListSnapshot> snapshot_;
  const ListEncoder encoder_;
  const size_t keep_bytes_;

  Phase phase_;
  size_t next_to_read_ = 0;           // an index into the snapshot
  std::deque<api::ObjectPtr> batch_;  // read and converted, not encoded yet
  size_t measured_bytes_ = 0;
  size_t encoded_count_ = 0, encoded_bytes_ = 0;  // of the items that are in ready_ or were returned
  std::deque<Bytes> ready_;
  size_t ready_offset_ = 0;  // into ready_.front()
  size_t ready_bytes_ = 0;   // of the items that were put into ready_ since it was last empty
};

}  // namespace skerry::apiserver
