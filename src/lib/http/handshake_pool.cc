#include "lib/http/handshake_pool.h"

#include <algorithm>
#include <utility>

namespace skerry::http {

HandshakePool::Handshake::~Handshake() {
  std::unique_lock lock(pool_.mutex_);
  pool_.step_ended_.wait(lock, [this] { return !computing_; });
  pool_.queue_.remove(*this);
  pool_.call_thread();
}

void HandshakePool::Handshake::request_step(const std::string& group) {
  const std::lock_guard lock(pool_.mutex_);
  if (computing_ || step_) return;
  pool_.queue_.push(*this, group);
  pool_.call_thread();
}

std::optional<HandshakePool::Step> HandshakePool::Handshake::take_step() {
  const std::lock_guard lock(pool_.mutex_);
  return std::exchange(step_, std::nullopt);
}

HandshakePool::Step HandshakePool::Handshake::compute() noexcept {
  Step step{transport_.handshake()};
  if (step.io == Transport::Io::kDone) step.peer = transport_.peer();
  // OpenSSL keeps its errors with the thread.
  if (step.io == Transport::Io::kEnd || step.io == Transport::Io::kFailed) step.error = transport_.handshake_error();
  return step;
}

HandshakePool::HandshakePool()
    : max_threads_(std::clamp(std::thread::hardware_concurrency() / 2, 1U, 4U)),
      executor_(max_threads_, clock_, "handshakes") {}

void HandshakePool::call_thread() {
  if (awaits_window_) return queue_changed_.notify_one();
  if (queue_.empty() || threads_ == max_threads_) return;
  threads_++;
  executor_.post([this] { run(); });
}

void HandshakePool::run() {
  std::unique_lock lock(mutex_);
  while (!queue_.empty()) {
    auto* next = static_cast<Handshake*>(queue_.pop(clock_.mono()));
    if (!next) {
      if (std::exchange(awaits_window_, true)) break;
      queue_changed_.wait_until(lock, queue_.next_opening());
      awaits_window_ = false;
      continue;
    }
    next->computing_ = true;
    call_thread();
    lock.unlock();
    Step step = next->compute();
    lock.lock();
    next->computing_ = false;
    next->step_ = std::move(step);
    next->on_step_();
    step_ended_.notify_all();
  }
  threads_--;
}

}  // namespace skerry::http
