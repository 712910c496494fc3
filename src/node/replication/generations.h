// Generations: adds a primary's generations and steps to the histories of all current copies, and holds back the pods'
// flushes until these are recorded (README.md).
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "node/replication/local_copy.h"

namespace skerry::replication {

// The primary's copy and those that have caught up with it. Flushes are identified by rising numbers.
class CurrentCopies {
 public:
  virtual ~CurrentCopies() = default;
  virtual uint64_t last_flush() const = 0;
  // The last flush that all required copies have completed.
  virtual uint64_t durable() = 0;
  // These two return the flush that makes it durable.
  virtual uint64_t flush_history() = 0;
  virtual uint64_t flush_step(std::string_view step) = 0;
  virtual bool all_keep_history() const = 0;
  virtual std::string unique_seed() const = 0;
};

class Generations {
 public:
  Generations(LocalCopy& copy, CurrentCopies& copies) : copy_(copy), copies_(copies) {}

  // Lets the flushes of a busy volume complete without a step.
  void set_periodic_steps(bool is_periodic) { has_periodic_steps_ = is_periodic; }
  // A copy has started or stopped following. The generation begins with the next flush or step.
  void require_generation();
  // Even if no pod flushes.
  void require_step() { needs_step_ = true; }
  void on_flush_of_new_writes(uint64_t flush);
  // The last flush that a pod may see completed.
  uint64_t flushed();
  void tick(MonoTime now);

 private:
  enum class Phase { kNeeded, kAnnounced, kAcknowledging, kEstablished };

  void advance();
  bool begin_step();
  Status start_generation_phase();
  Status start_step_phase();

  LocalCopy& copy_;
  CurrentCopies& copies_;
  Phase phase_ = Phase::kNeeded;
  uint64_t phase_flush_ = 0;  // The flush that completes the phase.
  bool is_stepping_ = false;  // The phase is that of a step, which delays only held_flushes_.
  bool needs_step_ = false, has_periodic_steps_ = false;
  uint32_t step_id_ = 0;
  uint64_t flushed_ = 0;
  uint64_t announced_after_ = 0;       // The last flush before the present generation or step.
  std::deque<uint64_t> held_flushes_;  // Each waits for a step that follows it.
  SyncBudget step_budget_;
};

}  // namespace skerry::replication
