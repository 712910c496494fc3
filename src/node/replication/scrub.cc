#include "node/replication/scrub.h"

#include <algorithm>
#include <utility>

#include "node/replication/timing.h"

namespace skerry::replication {
namespace {

constexpr std::chrono::hours kScrubInterval{7 * 24};
// At most 4 MiB a second, and at most a tenth of the time, which also limits the scrubs that share a slow disk.
constexpr std::chrono::microseconds kChunkInterval{31'250};
constexpr int kTimeShare = 10;
// The Replica's ticks are this far apart, so a scrub makes up for that much time at once.
constexpr milliseconds kLongestLag{250}, kLongestPause{2000};
constexpr std::chrono::minutes kSaveInterval{5};

int64_t unix_seconds_of(const Clock& clock) { return clock.now().time_since_epoch() / seconds(1); }

}  // namespace

Scrub::Scrub(LocalCopy& copy, Verifier& verifier, const Clock& clock)
    : copy_(copy),
      verifier_(verifier),
      clock_(clock),
      offset_(chunk_start(copy.state().scrub.offset)),
      saved_at_(clock.mono()) {
  if (offset_ >= copy.state().size) offset_ = 0;
  if (copy.needs_scrub() || copy.state().scrub.damaged_blocks > 0) schedule(kScrubDelay);
}

void Scrub::schedule(milliseconds delay) {
  if (!ends_at_ || delay.count() == 0) next_at_ = clock_.mono() + delay;
  ends_at_ = offset_;
  has_begun_ = false;
}

void Scrub::tick() {
  const ScrubState& stored = copy_.state().scrub;
  if (!ends_at_ && std::chrono::abs(seconds(unix_seconds_of(clock_) - stored.completed_at)) > kScrubInterval)
    schedule(kScrubDelay);
  const uint64_t damaged = verifier_.count_beyond_repair();
  // The count is saved only now and then while it grows, as each save is a sync and a report to the server.
  const bool has_news = stored.damaged_blocks == 0 ? damaged > 0 : damaged == 0 && has_completed_;
  if (has_news || (ends_at_ && clock_.mono() - saved_at_ > kSaveInterval)) save(false);
}

void Scrub::advance() {
  if (!ends_at_ || !verifier_.is_idle()) return;
  const MonoTime now = clock_.mono();
  if (const auto since = std::exchange(requested_at_, std::nullopt))
    next_at_ = std::max<MonoTime>(next_at_, *since - kLongestLag) +
               std::clamp<std::chrono::nanoseconds>(kTimeShare * (now - *since), kChunkInterval, kLongestPause);
  if (now < next_at_) return;
  const uint64_t size = copy_.state().size;
  while (size > 0 && (!std::exchange(has_begun_, true) || offset_ != *ends_at_)) {
    const uint64_t chunk = offset_;
    const bool has_data = copy_.stamps()[chunk / kExtentBytes] != 0;
    offset_ += has_data || chunk / kExtentBytes == *ends_at_ / kExtentBytes ? kChunkBytes
                                                                            : kExtentBytes - chunk % kExtentBytes;
    if (offset_ >= size) offset_ = 0;
    if (!has_data) continue;
    requested_at_ = now;
    return verifier_.request(chunk);
  }
  ends_at_.reset();
  has_completed_ = true;
  save(true);
}

void Scrub::save(bool is_complete) {
  CopyState state = copy_.state();
  state.scrub.offset = offset_;
  // Damage that an earlier primary found counts until this one has seen all chunks.
  state.scrub.damaged_blocks =
      std::max(verifier_.count_beyond_repair(), has_completed_ ? 0 : state.scrub.damaged_blocks);
  if (is_complete) state.scrub.completed_at = unix_seconds_of(clock_);
  saved_at_ = clock_.mono();
  (void)copy_.update(std::move(state));
}

}  // namespace skerry::replication
