#include "net/ingress/alarms.h"

#include <sys/timerfd.h>

namespace skerry::ingress {

std::shared_ptr<Alarms> Alarms::open(Wires& wires) {
  const int timer = ::timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
  if (timer < 0) return nullptr;
  const auto alarms = std::make_shared<Alarms>(wires, os::Fd(timer));
  wires.loop.add(timer, EPOLLIN, alarms);
  return alarms;
}

Alarms::Id Alarms::set(MonoTime due, std::function<void()> ring) {
  const Id id{due, count_++};
  waiting_.emplace(id, std::move(ring));
  arm();
  return id;
}

// It is left armed for an alarm that is cancelled: so most requests cost no system call.
void Alarms::arm() {
  if (waiting_.empty() || waiting_.begin()->first.first >= armed_) return;
  armed_ = waiting_.begin()->first.first;
  const int64_t left_ns = std::max<int64_t>(std::chrono::nanoseconds(armed_ - wires_.loop.now()).count(), 1);
  itimerspec when{};
  when.it_value.tv_sec = static_cast<time_t>(left_ns / 1'000'000'000);
  when.it_value.tv_nsec = static_cast<long>(left_ns % 1'000'000'000);
  ::timerfd_settime(timer_.get(), 0, &when, nullptr);
}

void Alarms::on_ready(uint32_t) {
  uint64_t times = 0;
  if (::read(timer_.get(), &times, sizeof times) < 0) return;
  armed_ = MonoTime::max();
  while (!waiting_.empty() && waiting_.begin()->first.first <= wires_.loop.now())
    waiting_.extract(waiting_.begin()).mapped()();
  arm();
  wires_.take_turns();
}

}  // namespace skerry::ingress
