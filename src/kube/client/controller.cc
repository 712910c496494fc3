#include "kube/client/controller.h"

#include <algorithm>
#include <exception>
#include <map>
#include <unordered_map>

#include "kube/client/metrics.h"
#include "kube/client/work_queue.h"
#include "lib/base/backoff.h"
#include "lib/base/log.h"
#include "lib/base/shutdown.h"
#include "lib/base/thread.h"

namespace skerry::client {
namespace {

constexpr Backoff kRetries(milliseconds(5), seconds(1000));

constexpr double kQueueBuckets[] = {1e-8, 1e-7, 1e-6, 1e-5, 1e-4, 1e-3, 0.01, 0.1, 1, 10};
constexpr MetricSpec kQueueAdds{"workqueue_adds_total", "Keys that were added to a work queue.", "name"};
constexpr MetricSpec kQueueDuration{"workqueue_queue_duration_seconds", "How long keys waited in a work queue.", "name",
                                    kQueueBuckets};

// What a reconciler meets every day when it acted on what was true a moment ago.
bool is_everyday(const Error& e) {
  return e.is(Reason::kConflict) || e.is(Reason::kAlreadyExists) || e.is(Reason::kNotFound) ||
         e.is(Reason::kTooManyRequests);
}

bool is_power_of_two(int n) { return (n & (n - 1)) == 0; }

}  // namespace

struct Controller::State : std::enable_shared_from_this<Controller::State> {
  State(std::string n, Reconciler& r, Executor& e, size_t p)
      : name(std::move(n)), reconciler(r), executor(e), parallelism(p) {}

  const std::string name;
  Reconciler& reconciler;
  Executor& executor;
  const size_t parallelism;

  struct Timer {
    MonoTime due;
    Executor::TimerId id;
  };

  Mutex mutex;  // guards all below
  ConditionVariable idle;
  bool running = false, stopped = false;
  WorkQueue queue;
  size_t workers = 0;  // posted or running turns
  std::unordered_map<Key, Backoff> failures;
  std::unordered_map<Key, Timer> timers;  // at most one per key: the earliest
  std::map<Key, Stopwatch> waiting;       // Since each key was added.
  Stats stats;

  // All with `mutex` held.
  void add(const Key& key) {
    if (stopped) return;
    if (queue.add(key)) {
      waiting.try_emplace(key);
      work_queue_metrics().count(kQueueAdds, {name});
    }
    spawn();
  }
  void spawn() {
    while (running && workers < parallelism && workers < queue.size() + queue.processing() && !queue.empty()) {
      ++workers;
      executor.post([self = shared_from_this()] { self->turn(); });
    }
  }
  void add_after(const Key& key, milliseconds delay) {
    if (stopped) return;
    if (delay.count() <= 0) return add(key);
    MonoTime due = executor.clock().mono() + delay;
    if (auto it = timers.find(key); it != timers.end()) {
      if (it->second.due <= due) return;
      executor.cancel(it->second.id);
      timers.erase(it);
    }
    auto id = executor.post_after(delay, [self = shared_from_this(), key, due] {
      std::lock_guard l(self->mutex);
      auto it = self->timers.find(key);
      if (it == self->timers.end() || it->second.due != due) return;
      self->timers.erase(it);
      self->add(key);
    });
    timers[key] = {due, id};
  }

  void turn();
};

// One key; then makes room for others of the pool.
void Controller::State::turn() {
  std::unique_lock l(mutex);
  std::optional<Key> key;
  if (!stopped) key = queue.take();
  if (key) {
    ++stats.runs;
    const double waited_s = waiting.extract(*key).mapped().elapsed_s();
    l.unlock();
    work_queue_metrics().observe(kQueueDuration, {name}, waited_s);
    Result<Outcome> result = Outcome{};
    try {
      result = reconciler.reconcile(*key);
    } catch (const std::exception& e) {
      result = internal_error(std::string("exception: ") + e.what());
    }
    l.lock();
    if (result) {
      failures.erase(*key);
      if (result->requeue_after.count() > 0) add_after(*key, result->requeue_after);
    } else {
      ++stats.errors;
      Backoff& retries = failures.try_emplace(*key, kRetries).first->second;
      milliseconds delay = retries.next();
      const int count = retries.failures();
      const Error& e = result.error();
      if (!is_everyday(e) && is_power_of_two(count) && !stopped && !is_shutting_down())
        LOG_WARN(name, *key << ": " << e.message << (count > 1 ? " (failure " + std::to_string(count) + ")" : ""));
      if (e.retry_after_s > 0) delay = std::max<milliseconds>(delay, seconds(e.retry_after_s));
      add_after(*key, delay);
    }
    queue.done(*key);
  }
  --workers;
  if (!stopped) spawn();
  if (stopped) idle.notify_all();
}

Controller::Controller(std::string name, Reconciler& reconciler, Executor& executor, size_t parallelism)
    : state_(std::make_shared<State>(std::move(name), reconciler, executor, parallelism)) {}

Controller::~Controller() { stop(); }

void Controller::enqueue(const Key& key) {
  std::lock_guard l(state_->mutex);
  state_->add(key);
}

void Controller::enqueue_after(const Key& key, milliseconds delay) {
  std::lock_guard l(state_->mutex);
  state_->add_after(key, delay);
}

void Controller::cancel_timer(const Key& key) {
  std::lock_guard l(state_->mutex);
  if (auto timer = state_->timers.extract(key)) state_->executor.cancel(timer.mapped().id);
  state_->failures.erase(key);
}

void Controller::start() {
  std::lock_guard l(state_->mutex);
  if (state_->stopped) return;
  state_->running = true;
  state_->spawn();
}

void Controller::stop() {
  std::unique_lock l(state_->mutex);
  state_->stopped = true;
  for (auto& [key, timer] : state_->timers) state_->executor.cancel(timer.id);
  state_->timers.clear();
  // Turns that were posted but dropped by a stopped executor never come: only running ones are waited for.
  state_->idle.wait(l, [&] { return state_->queue.processing() == 0; });
}

Controller::Stats Controller::stats() const {
  std::lock_guard l(state_->mutex);
  Stats s = state_->stats;
  s.queued = state_->queue.size();
  return s;
}

}  // namespace skerry::client
