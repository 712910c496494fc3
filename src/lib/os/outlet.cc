#include "lib/os/outlet.h"

#include "lib/base/backoff.h"
#include "lib/base/log.h"

namespace skerry::audit {
namespace {

constexpr std::chrono::seconds kFirstPause{1}, kLongestPause{30};

bool may_pass(const Error& error) {
  return error.is(Reason::kServiceUnavailable) || error.is(Reason::kTimeout) || error.is(Reason::kTooManyRequests);
}

}  // namespace

Outlet::Outlet(OutletOptions options, Sink sink)
    : options_(std::move(options)), sink_(std::move(sink)), thread_("audit " + options_.name, [this] { run(); }) {}

Outlet::~Outlet() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void Outlet::take(const Bytes& event) {
  ++taken_;
  std::lock_guard lock(mutex_);
  if (bytes_ + event->size() > options_.max_bytes) {
    ++lost_;
    return;
  }
  bytes_ += event->size();
  queue_.push_back(event);
  if (queue_.size() == 1 || is_batch()) changed_.notify_one();
}

void Outlet::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [&] { return stopping_ || !queue_.empty(); });
    if (queue_.empty()) return;
    if (options_.gather.count() > 0) changed_.wait_for(lock, options_.gather, [&] { return stopping_ || is_batch(); });
    const std::vector<Bytes> batch = next_batch();
    lock.unlock();
    hand_over(batch);
    complain();
    lock.lock();
    for (const Bytes& event : batch) bytes_ -= event->size();
  }
}

bool Outlet::is_batch() const { return queue_.size() >= options_.max_batch || bytes_ >= options_.max_batch_bytes; }

std::vector<Bytes> Outlet::next_batch() {
  std::vector<Bytes> batch;
  for (size_t bytes = 0; !queue_.empty() && batch.size() < options_.max_batch; queue_.pop_front()) {
    bytes += queue_.front()->size();
    if (!batch.empty() && bytes > options_.max_batch_bytes) break;
    batch.push_back(std::move(queue_.front()));
  }
  return batch;
}

void Outlet::hand_over(std::span<const Bytes> batch) {
  for (Backoff pause(kFirstPause, kLongestPause);;) {
    const Status done = sink_(batch);
    if (done) return;
    const bool again = may_pass(done.error());
    LOG_WARN("audit", options_.name << ": " << batch.size() << " events " << (again ? "wait" : "are lost") << ": "
                                    << done.error().message);
    std::unique_lock lock(mutex_);
    const auto delay = std::max<milliseconds>(pause.next(), seconds(done.error().retry_after_s));
    if (again && !changed_.wait_for(lock, delay, [&] { return stopping_; })) continue;
    lost_ += batch.size();
    if (!again) return;
    lost_ += queue_.size();  // a stop does not wait for what cannot be reached
    queue_.clear();
    return;
  }
}

void Outlet::complain() {
  const uint64_t lost = lost_;
  if (lost == told_) return;
  LOG_WARN("audit", options_.name << ": " << lost - told_ << " events are missing in it");
  told_ = lost;
}

}  // namespace skerry::audit
