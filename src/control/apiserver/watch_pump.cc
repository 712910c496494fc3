#include "control/apiserver/watch_pump.h"

namespace skerry::apiserver {

api::WatchEvent error_event(const Error& error) {
  return {api::EventType::kError, api::Object::from_json(api::status_json(error))};
}

WatchPump::~WatchPump() { stop(); }

void WatchPump::start(std::unique_ptr<registry::WatchStream> stream) {
  {
    std::lock_guard lock(mutex_);
    if (stopped_) return;
    stream_ = std::move(stream);
  }
  kick();
}

void WatchPump::schedule_locked() {
  if (stopped_ || !stream_) return;
  if (running_ || scheduled_) {
    again_ = true;
    return;
  }
  scheduled_ = true;
  post_([self = weak_from_this()] {
    if (auto pump = self.lock()) pump->run();
  });
}

void WatchPump::kick() {
  std::lock_guard lock(mutex_);
  schedule_locked();
}

void WatchPump::with_stream(std::function<void(registry::WatchStream&)> work) {
  std::lock_guard lock(mutex_);
  if (stopped_) return;
  work_.push_back(std::move(work));
  schedule_locked();
}

bool WatchPump::is_stopped() {
  std::lock_guard lock(mutex_);
  return stopped_;
}

void WatchPump::run() {
  std::vector<std::function<void(registry::WatchStream&)>> work;
  {
    std::lock_guard lock(mutex_);
    scheduled_ = false;
    if (stopped_) return;
    running_ = true;
    runner_ = Thread::self();
    again_ = false;
    work.swap(work_);
  }
  bool more = true, over = false;
  // The second look mostly finds nothing, and so arms the bell without another job.
  for (int look = 0; look < 2 && more && !over; ++look) {
    auto events = stream_->next();
    over = !events;
    if (over) end_(error_event(events.error()));
    else more = !events->empty() && take_(*events) && !is_stopped();
  }
  if (!over)
    for (auto& w : work) w(*stream_);
  std::unique_ptr<registry::WatchStream> ended;  // destroyed without the lock, which wake-ups take
  std::lock_guard lock(mutex_);
  running_ = false;
  runner_ = nullptr;
  if (over) stopped_ = true;
  if (stopped_) ended = std::move(stream_);
  else if (more || again_) schedule_locked();  // others wait for their turn
  idle_.notify_all();
}

void WatchPump::stop() {
  std::unique_ptr<registry::WatchStream> ended;  // destroyed without the lock, which wake-ups take
  std::unique_lock lock(mutex_);
  stopped_ = true;
  if (running_ && runner_ == Thread::self()) return;  // run() cleans up
  idle_.wait(lock, [this] { return !running_; });
  ended = std::move(stream_);
  lock.unlock();
}

}  // namespace skerry::apiserver
