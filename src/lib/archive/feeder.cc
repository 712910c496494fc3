#include "lib/archive/feeder.h"

#include <exception>
#include <utility>

namespace skerry::archive {

Feeder::Feeder(Consumer consumer) : consumer_(std::move(consumer)) {}

Feeder::~Feeder() {
  if (thread_.joinable()) (void)finish();
}

Status Feeder::feed(std::string_view bytes) { return bytes.empty() ? Status() : hand_over(bytes); }

Status Feeder::finish() { return hand_over({}); }

Status Feeder::hand_over(std::string_view bytes) {
  if (!thread_.joinable()) thread_ = Thread("feeder", [this] { run_consumer(); });
  MutexLock lock(mutex_);
  piece_ = bytes;
  consumer_waits_ = false;
  changed_.notify_all();
  while (!consumer_waits_ && !result_) changed_.wait(lock.native());
  return result_.value_or(Status());
}

std::string_view Feeder::next_piece() {
  MutexLock lock(mutex_);
  while (!piece_) {
    consumer_waits_ = true;
    changed_.notify_all();
    changed_.wait(lock.native());
  }
  const std::string_view piece = *piece_;
  if (!piece.empty()) piece_.reset();
  return piece;
}

void Feeder::run_consumer() {
  Status result;
  try {
    result = consumer_([this]() -> Result<std::string_view> { return next_piece(); });
  } catch (const std::exception& exception) {
    result = internal_error(exception.what());
  }
  const MutexLock lock(mutex_);
  result_.emplace(std::move(result));
  changed_.notify_all();
}

}  // namespace skerry::archive
