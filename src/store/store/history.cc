#include "store/store/history.h"

namespace skerry::store {
namespace {

constexpr std::chrono::seconds kMarkEvery{60};
constexpr int64_t kMarksPerFloor = 32;

}  // namespace

void History::begin(MonoTime now, int64_t revision, int64_t bytes) {
  forgotten_ = {now, 0, 0, 0};
  now_ = {now, revision, 0, bytes};
  marks_ = {now_};
}

void History::grow(MonoTime now, int64_t revision, int64_t rows, int64_t bytes) {
  now_.revision = revision;
  now_.rows += rows;
  now_.bytes += bytes;
  keep_mark(now);
}

void History::keep_mark(MonoTime now) {
  const Mark& last = marks_.empty() ? forgotten_ : marks_.back();
  if (last.revision == now_.revision) return;
  if (now - last.at < kMarkEvery && now_.bytes - last.bytes < bounds_.floor_bytes / kMarksPerFloor) return;
  now_.at = now;
  marks_.push_back(now_);
}

int64_t History::due(MonoTime now, int64_t stored) {
  keep_mark(now);
  Mark target;
  // To half of the limit, so that it is not to be done again at once.
  if (now_.bytes - forgotten_.bytes > limit(stored))
    while (!marks_.empty() && (target.revision == 0 || now_.bytes - target.bytes > limit(stored) / 2)) {
      target = marks_.front();
      marks_.pop_front();
    }
  const bool too_large = target.revision != 0;
  while (!marks_.empty() && marks_.front().at <= now - bounds_.keep) {
    target = marks_.front();
    marks_.pop_front();
  }
  if (target.revision == 0) return 0;
  const int64_t rows = target.rows - forgotten_.rows;
  if (!too_large && rows < bounds_.worth_rows && (rows == 0 || now - forgotten_.at < bounds_.worth_at)) {
    marks_.push_front(target);  // the candidate for the next time
    return 0;
  }
  forgotten_ = target;
  forgotten_.at = now;
  return target.revision;
}

}  // namespace skerry::store
