// Scheduler: what is behind a Simulation: its tasks (simulated threads), who of them runs, and their time.
//
// It is what lib/base/thread.h asks in place of the machine. libc.cc and network.cc do so for those who ask the C
// library. Nothing here is thread-safe, nor has to be.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/thread.h"
#include "simulation.h"

namespace skerry::sim {

using detail::Task;
using detail::Waiters;
using detail::Where;

class Scheduler final : public detail::Simulator {
 public:
  using Process = Simulation::Process;

  Scheduler(Simulation& simulation, uint64_t seed, WallTime start);
  ~Scheduler() override;

  Simulation& simulation;
  SeededRandom program;  // its randomness

  void run(std::function<void()> main);
  uint64_t fingerprint() const { return fingerprint_; }

  MonoTime mono() const override { return now_; }
  WallTime now() const override;  // for the running task's process

  // All below are called by the running task.

  Task* running() const { return running_; }
  Process process() const;
  Task* start(Process process, std::string name, std::function<void()> work);
  // Returns when it has ended, and forgets it. Every task is joined once, or lives as long as the simulation.
  void join(Task* task) override;

  // Lets others go on, if any can.
  void pause();
  // Does so if the dice say it: wherever a machine might interrupt.
  void may_switch() {
    if (interrupt_one_in_ != kNever && roll(interrupt_one_in_) == 0) pause();
  }
  // For what is allowed but rare.
  bool sometimes() { return roll(64) == 0; }
  // Until it is woken, or false when it is `due`. `list`, if given, is where others find it; `what` is told if that is
  // for ever.
  bool wait(Waiters* list, MonoTime due, const char* what, Where where = {});
  // False if nobody waits there.
  bool wake_one(Waiters& list);
  void wake_all(Waiters& list);

  // As in Simulation.
  Process start_process(std::string name, std::function<void()> main);
  bool alive(Process process) const { return processes_.at(process).alive; }
  void kill(Process process);
  void freeze(Process process, MonoTime until) { processes_.at(process).frozen_until = until; }
  void shift(Process process, std::chrono::nanoseconds by) { processes_.at(process).shift += by; }

  // For lib/base/thread.h.
  uint64_t random() override { return program.next(); }
  Task* start(std::string name, std::function<void()> work) override;
  Task* self() override { return running_; }
  void sleep_until(MonoTime due, Where where) override;
  void lock(Waiters& waiters, bool (*try_lock)(void*), void* lock) override;
  void unlocked(Waiters& waiters) override;
  bool wait(Waiters& waiters, std::unique_lock<Mutex>& lock, MonoTime due, Where where) override;
  void notify(Waiters& waiters, bool all) override;
  void wait_for_change(Waiters& waiters, Where where) override;
  void changed(Waiters& waiters) override;

 private:
  struct ProcessState {
    std::string name;
    bool alive;
    std::chrono::nanoseconds shift;
    MonoTime frozen_until{};
  };
  static constexpr MonoTime kBegin{std::chrono::hours(1000)};  // the machine has been up for some time
  static constexpr std::chrono::nanoseconds kStep = std::chrono::microseconds(1);  // for which a task runs at a time
  static constexpr size_t kTasksPerProcessor = 2000;
  static constexpr uint64_t kTooManySteps = 20'000'000;  // without a moment at which all wait
  static constexpr uint64_t kNever = 0;

  uint64_t roll(uint64_t bound);
  void step();
  void wake(Task* task);
  void stop_waiting(Task* task);
  void ended(Task* task);
  std::string full_name(const Task& task) const;
  std::string who_waits() const;

  uint64_t dice_, interrupt_one_in_ = kNever, fingerprint_ = 0, steps_ = 0, next_task_ = 0;
  MonoTime now_ = kBegin;
  std::chrono::nanoseconds calendar_;
  std::vector<ProcessState> processes_;
  std::map<uint64_t, std::unique_ptr<Task>> tasks_;
  std::vector<Task*> ready_;
  std::set<std::pair<MonoTime, uint64_t>> timers_;
  Task *main_ = nullptr, *running_ = nullptr;
  std::exception_ptr failure_;
};

// Of the simulation that this thread is in.
inline constinit thread_local Scheduler* scheduler = nullptr;

}  // namespace skerry::sim
