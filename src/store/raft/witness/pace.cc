#include "store/raft/witness/pace.h"

namespace skerry::raft::witness {

void Pace::see(MonoTime now, const Progress& progress) {
  const bool has_awaited = progress.copied >= awaited_;
  const bool lags = awaited_ != 0 && !has_awaited && now - waits_since_ > patience_;
  if (has_awaited) {
    awaited_ = progress.synced > progress.copied ? progress.synced : 0;
    waits_since_ = now;
  }
  // A new leader has waited for the other through a whole election.
  const bool silent = progress.heard ? now - *progress.heard > patience_ : now - began_ > patience_ / 4;
  if (silent || lags) {
    well_since_.reset();
    if (needed_since_) return;
    needed_since_ = now;
    if (sufficed_since_ && now - *sufficed_since_ > seconds(60)) probation_.reset();
    probation_.next();
  } else if (needed_since_) {
    if (!well_since_) well_since_ = now;
    if (!has_awaited || now - *well_since_ < probation_.delay()) return;
    needed_since_.reset();
    sufficed_since_ = now;
  }
}

}  // namespace skerry::raft::witness
