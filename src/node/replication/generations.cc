#include "node/replication/generations.h"

#include <algorithm>
#include <utility>

#include "lib/base/checksum.h"

namespace skerry::replication {

void Generations::require_generation() {
  phase_ = Phase::kNeeded;
  needs_step_ |= std::exchange(is_stepping_, false);
}

void Generations::on_flush_of_new_writes(uint64_t flush) {
  needs_step_ = true;
  if (!has_periodic_steps_ || step_budget_.take()) held_flushes_.push_back(flush);
}

uint64_t Generations::flushed() {
  advance();
  if (phase_ == Phase::kEstablished || is_stepping_) flushed_ = copies_.durable();
  return held_flushes_.empty() ? flushed_ : std::min(flushed_, held_flushes_.front() - 1);
}

void Generations::tick(MonoTime now) {
  step_budget_.refill(now);
  if (is_stepping_ || needs_step_ || phase_ != Phase::kNeeded) advance();
}

// Every copy that could succeed this one lists the generation before any copy calls it acknowledged. Otherwise an
// ordinary failover could look like a divergence.
void Generations::advance() {
  while (phase_ != Phase::kEstablished || begin_step()) {
    if (phase_ != Phase::kNeeded && copies_.durable() < phase_flush_) return;
    phase_ = static_cast<Phase>(static_cast<int>(phase_) + 1);
    if (phase_ == Phase::kAnnounced) announced_after_ = copies_.last_flush();
    if (phase_ == Phase::kEstablished) {
      std::erase_if(held_flushes_, [&](uint64_t flush) { return flush <= announced_after_; });
    } else if (!(is_stepping_ ? start_step_phase() : start_generation_phase())) {
      phase_ = Phase::kNeeded;
      return;
    }
  }
}

bool Generations::begin_step() {
  is_stepping_ = !held_flushes_.empty() || (needs_step_ && step_budget_.take());
  if (!is_stepping_) return false;
  needs_step_ = false;
  phase_ = Phase::kNeeded;
  return true;
}

Status Generations::start_generation_phase() {
  CopyState state = copy_.state();
  if (phase_ == Phase::kAcknowledging) {
    state.history.acknowledged = state.history.generations.back().number;
    state.is_history_shared = copies_.all_keep_history();
  } else {
    state.history.begin_generation(copies_.unique_seed(), state.record.count_in_sync() < state.record.copies.size());
  }
  TRY(copy_.update(std::move(state)));
  phase_flush_ = copies_.flush_history();
  return {};
}

// This copy saves the step only once, after the others have listed it.
Status Generations::start_step_phase() {
  if (!copy_.failure().empty()) return internal_error(copy_.failure());
  if (phase_ == Phase::kAnnounced) step_id_ = crc_of(copies_.unique_seed());
  const std::optional<std::string> step = copy_.state().history.next_step(step_id_, phase_ == Phase::kAcknowledging);
  is_stepping_ = step.has_value();
  if (!step) return start_generation_phase();
  if (phase_ == Phase::kAcknowledging) TRY(copy_.apply_step(*step));
  phase_flush_ = copies_.flush_step(*step);
  return {};
}

}  // namespace skerry::replication
