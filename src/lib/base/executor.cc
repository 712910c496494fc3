#include "lib/base/executor.h"

#include <exception>
#include <optional>

#include "lib/base/log.h"
#include "lib/base/small_blocks.h"

namespace skerry {

namespace {
constexpr seconds kIdleTime{30};
constexpr seconds kTimerIdleTime{2};         // without any timer
constexpr milliseconds kKeepBlocksFor{200};  // without work
constexpr size_t kFewBlocks = 4 << 10;       // bytes: not worth waking up for
constexpr size_t kMostAway = 64;

// Returns what the caller must notify.
auto take_idle_worker(auto& idle) {
  auto* worker = idle.back();
  idle.pop_back();
  worker->idle = false;
  return worker->called;
}

}  // namespace

Executor::Executor(size_t max_threads, const Clock& clock, std::string name)
    : clock_(clock), max_threads_(max_threads), name_(std::move(name)) {}

Executor::~Executor() { stop(); }

void Executor::post(std::function<void()> work) {
  Workers ended;  // joined last, without the lock: they have nothing left to do
  std::shared_ptr<ConditionVariable> called;
  std::unique_lock l(mutex_);
  if (stopping_) return;
  queue_.push_back(std::move(work));
  if (!idle_.empty()) {
    called = take_idle_worker(idle_);
  } else if (workers_.size() < max_threads_ + away_) {
    start_worker();
  }
  ended.swap(ended_);
  l.unlock();
  if (called) called->notify_one();
}

void Executor::start_worker() {
  auto next = workers_.emplace(workers_.end());
  next->thread = Thread(name_, [this, next] { run_worker(next); });
}

bool Executor::leave() {
  std::lock_guard l(mutex_);
  if (away_ == kMostAway) return false;
  ++away_;
  if (!queue_.empty() && idle_.empty() && !stopping_) start_worker();
  return true;
}

void Executor::come_back() {
  std::lock_guard l(mutex_);
  --away_;
}

Executor::TimerId Executor::post_after(std::chrono::nanoseconds delay, std::function<void()> work) {
  std::lock_guard l(mutex_);
  if (stopping_) return 0;
  TimerId id = next_timer_++;
  MonoTime due = clock_.mono() + delay;
  timers_.emplace(std::pair{due, id}, std::move(work));
  timer_due_[id] = due;
  if (!timer_thread_.joinable()) timer_thread_ = Thread(name_ + " timer", [this] { run_timer(); });
  if (timers_.begin()->first.second == id) timer_changed_.notify_one();
  return id;
}

bool Executor::cancel(TimerId id) {
  std::lock_guard l(mutex_);
  auto it = timer_due_.find(id);
  if (it == timer_due_.end()) return false;
  timers_.erase({it->second, id});
  timer_due_.erase(it);
  return true;
}

void Executor::stop() {
  Workers workers, ended;
  Thread timer;
  std::deque<std::function<void()>> dropped;
  std::map<std::pair<MonoTime, TimerId>, std::function<void()>> dropped_timers;
  {
    std::lock_guard l(mutex_);
    stopping_ = true;
    dropped.swap(queue_);
    dropped_timers.swap(timers_);
    timer_due_.clear();
    for (Worker* worker : idle_) {
      worker->idle = false;
      worker->called->notify_one();
    }
    idle_.clear();
    workers.swap(workers_);
    ended.swap(ended_);
    timer.swap(timer_thread_);
    timer_changed_.notify_all();
  }
  for (auto& worker : workers) worker.thread.join();
  timer.join();
}

void Executor::run_worker(Workers::iterator self) {
  const AtWork here(*this);
  std::optional<SmallBlocks> blocks;
  std::unique_lock l(mutex_);
  // Each worker that ends joins those before it, so that a pool without new work keeps one stack at most.
  const auto retire = [&] {
    Workers earlier;
    earlier.swap(ended_);
    ended_.splice(ended_.end(), workers_, self);
    l.unlock();
  };
  for (;;) {
    while (queue_.empty() && !stopping_) {
      if (blocks && blocks->kept() > kFewBlocks) {
        if (!wait_for_work(l, *self, kKeepBlocksFor)) blocks->give_back();
        continue;
      }
      if (wait_for_work(l, *self, kIdleTime)) continue;
      return retire();
    }
    if (stopping_) return;
    if (workers_.size() > max_threads_ + away_) {  // it stood in for one who is back
      // It may be the only one that was woken for this work.
      if (!idle_.empty()) take_idle_worker(idle_)->notify_one();
      return retire();
    }
    auto work = std::move(queue_.front());
    queue_.pop_front();
    l.unlock();
    if (!blocks && SmallBlocks::is_used_in_executors()) blocks.emplace();
    try {
      work();
    } catch (const std::exception& e) {
      LOG_ERROR(name_, "work ended with an exception: " << e.what());
    }
    work = nullptr;
    l.lock();
  }
}

bool Executor::wait_for_work(std::unique_lock<Mutex>& l, Worker& self, milliseconds time) {
  self.idle = true;
  idle_.push_back(&self);
  if (self.called->wait_for(l, time, [&] { return !self.idle; })) return true;
  std::erase(idle_, &self);
  return false;
}

void Executor::run_timer() {
  std::unique_lock l(mutex_);
  while (!stopping_) {
    if (timers_.empty()) {
      const TimerId next = next_timer_;
      if (timer_changed_.wait_for(l, kTimerIdleTime, [&] { return stopping_ || next_timer_ != next; })) continue;
      ended_.emplace_back().thread.swap(timer_thread_);
      return;
    }
    MonoTime due = timers_.begin()->first.first;
    if (clock_.mono() < due) {
      timer_changed_.wait_until(l, due);
      continue;
    }
    auto node = timers_.extract(timers_.begin());
    timer_due_.erase(node.key().second);
    l.unlock();
    post(std::move(node.mapped()));
    l.lock();
  }
}

}  // namespace skerry
