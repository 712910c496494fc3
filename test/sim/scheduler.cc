#include "scheduler.h"

#include <cassert>
#include <stdexcept>

#include "fiber.h"

namespace skerry {

// A thread of the simulated program. It is ready, waits (in a list, for a time, or both), or will never go on.
struct detail::Task {
  Task(uint64_t i, sim::Scheduler::Process p, std::string n, std::function<void()> work)
      : id(i), process(p), name(std::move(n)), fiber(std::move(work)) {}

  const uint64_t id;
  const sim::Scheduler::Process process;
  const std::string name;
  sim::Fiber fiber;
  bool leads = false;  // its process ends with it
  bool gone = false;   // killed
  Waiters joining;

  // While it waits.
  Waiters* list = nullptr;
  Task *before = nullptr, *after = nullptr;
  MonoTime due = MonoTime::max();
  bool woken = false;
  const char* what = "";
  Where where;
};

namespace sim {

Scheduler::Scheduler(Simulation& s, uint64_t seed, WallTime start)
    : simulation(s), program(seed), dice_(seed), calendar_(start - WallTime()) {
  // Some seeds interrupt often, others let things be done in one go: both find what the other does not.
  static constexpr uint64_t kOneIn[] = {2, 8, 64, kNever};
  interrupt_one_in_ = kOneIn[roll(4)];
  processes_.push_back({"main", true, {}});
}

Scheduler::~Scheduler() = default;

uint64_t Scheduler::roll(uint64_t bound) {  // splitmix64
  uint64_t z = dice_ += 0x9e3779b97f4a7c15;
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
  z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
  return (z ^ (z >> 31)) % bound;
}

WallTime Scheduler::now() const {
  return WallTime((now_ - kBegin) + calendar_ + processes_[running_ ? running_->process : 0].shift);
}

Scheduler::Process Scheduler::process() const { return running_->process; }

void Scheduler::pause() {
  ready_.push_back(running_);
  running_->fiber.suspend();
}

void Scheduler::wake(Task* task) {
  task->woken = true;
  stop_waiting(task);
  ready_.push_back(task);
}

void Scheduler::wake_all(Waiters& list) {
  while (list.first) wake(list.first);
}

void Scheduler::run(std::function<void()> main) {
  assert(!scheduler && !main_);
  struct Entered {
    explicit Entered(Scheduler* s) { detail::simulator = scheduler = s; }
    ~Entered() { detail::simulator = scheduler = nullptr; }
  } entered(this);
  main_ = start(0, "main", std::move(main));
  while (main_ && !failure_) step();
  if (failure_) std::rethrow_exception(failure_);
}

void Scheduler::step() {
  while (!timers_.empty() && timers_.begin()->first <= now_) {
    Task* task = tasks_.at(timers_.begin()->second).get();
    stop_waiting(task);
    ready_.push_back(task);
  }
  if (ready_.empty()) {
    if (timers_.empty()) throw std::runtime_error("all wait for ever:" + who_waits());
    now_ = timers_.begin()->first;
    steps_ = 0;
    return;
  }
  // A crowd has more than one processor: else the steps of a thousand machines would add up to half a minute.
  const uint64_t processors = 1 + tasks_.size() / kTasksPerProcessor;
  if (++steps_ / processors > kTooManySteps)
    throw std::runtime_error("somebody always runs, time does not get on:" + who_waits());
  std::swap(ready_[roll(ready_.size())], ready_.back());
  Task* next = ready_.back();
  ready_.pop_back();
  if (const MonoTime until = processes_[next->process].frozen_until; until > now_) {
    timers_.emplace(next->due = until, next->id);
    return;
  }
  running_ = next;
  fingerprint_ = (fingerprint_ ^ running_->id ^ static_cast<uint64_t>(now_.time_since_epoch().count())) * 0x100000001b3;
  running_->fiber.resume();
  now_ += kStep / static_cast<int64_t>(processors);
  Task* task = std::exchange(running_, nullptr);
  if (task->fiber.ended()) ended(task);
}

void Scheduler::ended(Task* task) {
  wake_all(task->joining);
  if (task == main_) main_ = nullptr;
  if (!task->leads) return;
  kill(task->process);
  tasks_.erase(task->id);
}

Task* Scheduler::start(Scheduler::Process process, std::string name, std::function<void()> work) {
  const uint64_t id = next_task_++;
  auto task = std::make_unique<Task>(id, process, std::move(name), [this, work = std::move(work)]() mutable {
    try {
      std::exchange(work, nullptr)();
    } catch (...) {
      if (!failure_) failure_ = std::current_exception();
    }
  });
  Task* started = task.get();
  tasks_.emplace(id, std::move(task));
  ready_.push_back(started);
  return started;
}

void Scheduler::join(Task* task) {
  while (!task->fiber.ended()) wait(&task->joining, MonoTime::max(), "the end of a thread");
  tasks_.erase(task->id);
}

bool Scheduler::wait(Waiters* list, MonoTime due, const char* what, Where where) {
  Task* task = running_;
  task->woken = false;
  task->what = what;
  task->where = where;
  if (list) {
    task->list = list;
    task->after = list->first;
    if (list->first) list->first->before = task;
    list->first = task;
  }
  if (due != MonoTime::max()) timers_.emplace(task->due = due, task->id);
  task->fiber.suspend();
  return task->woken;
}

void Scheduler::stop_waiting(Task* task) {
  if (task->due != MonoTime::max()) timers_.erase({std::exchange(task->due, MonoTime::max()), task->id});
  if (!task->list) return;
  (task->before ? task->before->after : task->list->first) = task->after;
  if (task->after) task->after->before = task->before;
  task->before = task->after = nullptr;
  task->list = nullptr;
}

bool Scheduler::wake_one(Waiters& list) {
  size_t waiting = 0;
  for (Task* t = list.first; t; t = t->after) ++waiting;
  if (waiting == 0) return false;
  Task* chosen = list.first;
  for (size_t skip = roll(waiting); skip > 0; --skip) chosen = chosen->after;
  wake(chosen);
  return true;
}

Scheduler::Process Scheduler::start_process(std::string name, std::function<void()> main) {
  processes_.push_back({std::move(name), true, {}});
  const auto process = static_cast<Scheduler::Process>(processes_.size() - 1);
  start(process, "main", std::move(main))->leads = true;
  return process;
}

void Scheduler::kill(Scheduler::Process process) {
  if (!std::exchange(processes_.at(process).alive, false)) return;
  for (auto& [id, task] : tasks_) {
    if (task->process != process) continue;
    task->gone = true;
    stop_waiting(task.get());
  }
  std::erase_if(ready_, [](Task* task) { return task->gone; });
  if (running_ && running_->process == process) running_->fiber.suspend();
}

// ---- lib/base/thread.h ----

Task* Scheduler::start(std::string name, std::function<void()> work) {
  Task* task = start(process(), std::move(name), std::move(work));
  may_switch();
  return task;
}

void Scheduler::sleep_until(MonoTime due, Where where) {
  if (due <= now_) pause();
  else wait(nullptr, due, "a time", where);
}

void Scheduler::lock(Waiters& waiters, bool (*try_lock)(void*), void* lock) {
  may_switch();
  while (!try_lock(lock)) wait(&waiters, MonoTime::max(), "a lock");
  waiters.holder = running_;
}

void Scheduler::unlocked(Waiters& waiters) {
  waiters.holder = nullptr;
  wake_all(waiters);
}

bool Scheduler::wait(Waiters& waiters, std::unique_lock<Mutex>& lock, MonoTime due, Where where) {
  bool woken = true;
  lock.unlock();  // nobody else runs before this one waits
  if (due <= now_) {
    woken = false;
    pause();
  } else if (sometimes()) {
    pause();  // woken by nobody, as on a machine
  } else {
    woken = wait(&waiters, due, "a condition", where);
  }
  lock.lock();
  return woken;
}

void Scheduler::notify(Waiters& waiters, bool all) {
  if (all) wake_all(waiters);
  else wake_one(waiters);
  may_switch();
}

void Scheduler::wait_for_change(Waiters& waiters, Where where) { wait(&waiters, MonoTime::max(), "a value", where); }

void Scheduler::changed(Waiters& waiters) {
  wake_all(waiters);
  may_switch();
}

// ---- what a failure tells ----

std::string Scheduler::full_name(const Task& task) const { return processes_[task.process].name + "/" + task.name; }

std::string Scheduler::who_waits() const {
  std::string out;
  for (const auto& [id, task] : tasks_) {
    if (task->gone || task->fiber.ended()) continue;
    out += "\n  " + full_name(*task) + ": ";
    if (!task->list && task->due == MonoTime::max()) {
      out += "runs";
      continue;
    }
    out += std::string("waits for ") + task->what;
    if (task->where.line) out += std::string(" at ") + task->where.file + ":" + std::to_string(task->where.line);
    if (task->list && task->list->holder) {
      const Task& holder = *task->list->holder;
      out += " that " + full_name(holder) + (holder.gone ? " had when it was killed" : " has");
    }
  }
  return out;
}

}  // namespace sim
}  // namespace skerry
