// Scrub: has the Verifier check all data of a volume at a limited rate, and keeps the result in the CopyState.
#pragma once

#include <cstdint>
#include <optional>

#include "lib/base/clock.h"
#include "node/replication/verifier.h"

namespace skerry::replication {

class Scrub {
 public:
  Scrub(LocalCopy& copy, Verifier& verifier, const Clock& clock);

  // Makes sure that every chunk is verified once more, beginning after `delay`.
  void schedule(milliseconds delay);
  void tick();
  // Requests the next chunk if its time has come.
  void advance();

 private:
  void save(bool is_complete);

  LocalCopy& copy_;
  Verifier& verifier_;
  const Clock& clock_;
  // It goes round the volume, so a machine that is switched off every night still reaches every chunk.
  uint64_t offset_;
  std::optional<uint64_t> ends_at_;  // Set while it runs.
  bool has_begun_ = false, has_completed_ = false;
  MonoTime next_at_{}, saved_at_;
  std::optional<MonoTime> requested_at_;
};

}  // namespace skerry::replication
