#include "ops/replace/watchdog.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

namespace skerry::estate {
namespace {

constexpr int kChecksPerLimit = 6;

std::chrono::nanoseconds cpu_time_of(clockid_t clock) {
  timespec used{};
  (void)::clock_gettime(clock, &used);
  return seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

}  // namespace

Watchdog::Watchdog(Limits limits, std::function<void()> report) : limits_(limits), report_(std::move(report)) {
  (void)::pthread_getcpuclockid(::pthread_self(), &cpu_clock_);
  thread_ = Thread("estate-watchdog", [this] { run(); });
}

Watchdog::~Watchdog() {
  const MutexLock held(mutex_);
  stopped_ = true;
  changed_.notify_all();
}

void Watchdog::begin_attempt() {
  const MutexLock held(mutex_);
  began_ = SystemClock().mono();
}

void Watchdog::end_attempt() {
  const MutexLock held(mutex_);
  began_.reset();
}

void Watchdog::run() {
  const milliseconds interval = std::min(limits_.blocked, limits_.attempt) / kChecksPerLimit;
  std::chrono::nanoseconds used{};
  MonoTime progressed{};
  MutexLock held(mutex_);
  while (!stopped_) {
    changed_.wait_until(held.native(), SystemClock().mono() + interval);
    const MonoTime now = SystemClock().mono();
    if (const auto latest = cpu_time_of(cpu_clock_); std::exchange(used, latest) != latest) progressed = now;
    if (!began_ || (now - progressed < limits_.blocked && now - *began_ < limits_.attempt)) continue;
    held.unlock();
    report_();
    held.lock();
  }
}

}  // namespace skerry::estate
