#include "node/runtime/pace.h"

#include <algorithm>

namespace skerry::runtime {

Status Pace::may_go_on(bool urgent) {
  if (std::lock_guard l(mutex_); stopped_) return internal_error("skerry is stopping");
  const auto wait = urgent ? std::nullopt : allowance_.wait();
  if (!wait) return {};
  Error error(Reason::kTooManyRequests, wait->message);
  auto details = std::make_shared<ErrorDetails>();
  details->kind = wait->reason;
  error.details = std::move(details);
  error.retry_after_s = std::max(1, static_cast<int>(std::chrono::ceil<seconds>(wait->ask_again).count()));
  return error;
}

void Pace::took(size_t bytes) {
  allowance_.count(bytes);
  if (bytes_per_second_ == 0) return;
  std::unique_lock l(mutex_);
  // What was not used a moment ago may be made up for, or no sleep's overrun would be.
  paid_until_ = std::max(paid_until_, SystemClock().mono() - milliseconds(100)) +
                std::chrono::nanoseconds(uint64_t{1'000'000'000} * bytes / bytes_per_second_);
  stopping_.wait_until(l, MonoTime(paid_until_), [this] { return stopped_; });
}

bool Pace::sleep(std::chrono::nanoseconds time) {
  std::unique_lock l(mutex_);
  return !stopping_.wait_for(l, time, [this] { return stopped_; });
}

void Pace::stop() {
  std::lock_guard l(mutex_);
  stopped_ = true;
  stopping_.notify_all();
  for (http::Client* client : clients_) client->stop();
}

void Pace::enter(http::Client& client) {
  std::lock_guard l(mutex_);
  clients_.insert(&client);
  if (stopped_) client.stop();
}

void Pace::leave(http::Client& client) {
  std::lock_guard l(mutex_);
  clients_.erase(&client);
}

}  // namespace skerry::runtime
