#include "apiserver/rounds.h"

#include <algorithm>

#include "base/log.h"

namespace skerry::apiserver {

std::chrono::microseconds rest_after(size_t jobs) {
  // A send takes some 25 µs, so a storm of events gets a fifth of a processor.
  constexpr size_t kFew = 16, kMicrosecondsEach = 120, kLongest = 20'000;
  return std::chrono::microseconds(jobs <= kFew ? 0 : std::min(kLongest, (jobs - kFew) * kMicrosecondsEach));
}

void Rounds::post(std::function<void()> job) {
  std::lock_guard lock(mutex_);
  next_.push_back(std::move(job));
  if (!std::exchange(going_, true)) executor_.post([this] { run(); });
}

void Rounds::run() {
  std::vector<std::function<void()>> round;
  {
    std::lock_guard lock(mutex_);
    round.swap(next_);
  }
  for (auto& job : round) {
    try {
      job();
    } catch (const std::exception& e) {
      LOG_ERROR("apiserver", "a delivery ended with an exception: " << e.what());
    }
  }
  std::lock_guard lock(mutex_);
  if (const auto rest = rest_after(round.size()); rest.count() > 0) executor_.post_after(rest, [this] { run(); });
  else if (!next_.empty()) executor_.post([this] { run(); });
  else going_ = false;
}

}  // namespace skerry::apiserver
