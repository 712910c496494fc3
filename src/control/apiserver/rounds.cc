#include "control/apiserver/rounds.h"

#include <algorithm>

#include "lib/base/log.h"

namespace skerry::apiserver {

std::chrono::nanoseconds Pace::rest_after(size_t jobs, MonoTime now) {
  // A send takes some 25 µs, so a storm of events gets a fifth of a processor.
  constexpr std::chrono::microseconds kEach{125};
  constexpr milliseconds kCredit{20};
  paid_at_ = std::min(std::max(paid_at_, now) + kEach * static_cast<int64_t>(jobs), now + kCredit + longest_rest_);
  return std::max<std::chrono::nanoseconds>(paid_at_ - now - kCredit, {});
}

void Rounds::post(const std::string& client, Job job) {
  std::lock_guard lock(mutex_);
  const auto [own, is_new] = waiting_.try_emplace(client);
  if (is_new) turns_.push_back(own);
  own->second.push_back(std::move(job));
  ++jobs_;
  if (!std::exchange(going_, true)) executor_.post([this] { take_turn(); });
}

void Rounds::take_turn() {
  constexpr milliseconds kTurn{3};
  const MonoTime end = executor_.clock().mono() + kTurn;
  std::unique_lock lock(mutex_);
  going_ = jobs_ > 0;
  if (!going_) return;
  if (left_ == 0) round_ = left_ = jobs_;
  const auto own = turns_.front();
  turns_.pop_front();
  std::deque<Job>& jobs = own->second;
  do {
    Job job = std::move(jobs.front());
    jobs.pop_front();
    --jobs_;
    --left_;
    lock.unlock();
    try {
      std::exchange(job, nullptr)();
    } catch (const std::exception& e) {
      LOG_ERROR("apiserver", "a delivery ended with an exception: " << e.what());
    }
    lock.lock();
  } while (!jobs.empty() && left_ > 0 && executor_.clock().mono() < end);
  if (jobs.empty()) waiting_.erase(own);
  else turns_.push_back(own);
  const auto rest = left_ == 0 ? pace_.rest_after(round_, executor_.clock().mono()) : std::chrono::nanoseconds(0);
  if (rest.count() > 0) executor_.post_after(rest, [this] { take_turn(); });
  else executor_.post([this] { take_turn(); });
}

}  // namespace skerry::apiserver
