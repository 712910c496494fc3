#include "kernel.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <exception>
#include <set>
#include <unordered_map>

#include "scheduler.h"

namespace skerry::sim {

// A thread that goes from one piece of work to the next.
struct Worker {
  std::function<void()> work;
  uint64_t number = 0;  // of the work
  Waiters called;
};

namespace {

constexpr WallTime kBegin{std::chrono::seconds(1'800'000'000)};

std::deque<Process> processes;  // by number
std::unordered_map<const void*, Waiters> waiting;
std::set<uint64_t> running;
uint64_t last_work = 0;
MonoTime began;
std::function<void(const std::string&)> failed;

MonoTime moment(Time time) { return time == kForever ? MonoTime::max() : began + std::chrono::nanoseconds(time); }

void work(Process& process, Worker& worker) {
  for (;;) {
    while (!worker.work) (void)scheduler->wait(&worker.called, MonoTime::max(), "work");
    worker.work();
    worker.work = nullptr;
    running.erase(worker.number);
    wake(&running);
    process.idle.push_back(&worker);
  }
}

}  // namespace

void run(uint64_t seed, std::function<void()> world) {
  processes.emplace_back().name = "world";
  Simulation simulation(seed, kBegin);
  began = simulation.clock().mono();
  try {
    simulation.run(std::move(world));
  } catch (const std::exception& e) {
    fail(e.what());
  }
}

Process& make_process(std::string name, std::string folder) {
  Process& p = processes.emplace_back();
  p.name = std::move(name);
  p.folder = std::move(folder);
  p.number = scheduler->start_process(p.name, [] { (void)scheduler->wait(nullptr, MonoTime::max(), "its end"); });
  return p;
}

uint64_t start(Process& process, std::function<void()> body) {
  if (!process.alive) return 0;
  Worker* worker;
  if (process.idle.empty()) {
    worker = new Worker;
    scheduler->start(process.number, "worker", [&process, worker] { work(process, *worker); });
  } else {
    worker = process.idle.back();
    process.idle.pop_back();
  }
  worker->work = std::move(body);
  worker->number = ++last_work;
  running.insert(last_work);
  scheduler->wake_all(worker->called);
  return last_work;
}

void finish(uint64_t work) {
  while (running.contains(work)) (void)wait_on(&running);
}

void kill(Process& process) {
  while (process.shared_locks > 0) sleep(10'000);
  process.alive = false;
  scheduler->kill(process.number);
}

void freeze(Process& process, Time duration) {
  while (process.shared_locks > 0) sleep(10'000);
  scheduler->freeze(process.number, moment(now() + duration));
}

void set_clock(Process& process, Time error) {
  scheduler->shift(process.number, std::chrono::nanoseconds(error - process.clock_error));
  process.clock_error = error;
}

Process* current() {
  return scheduler == nullptr || scheduler->running() == nullptr ? nullptr : &processes[scheduler->process()];
}
// The part of an address in which threads differ.
uint32_t current_thread() { return static_cast<uint32_t>(reinterpret_cast<uintptr_t>(scheduler->running()) >> 4); }
Time now() { return scheduler == nullptr ? 0 : (scheduler->mono() - began).count(); }
void sleep(Time duration) { (void)wait_on(nullptr, now() + std::max<Time>(duration, 0)); }

bool wait_on(const void* address, Time until) {
  if (address == nullptr) return scheduler->wait(nullptr, moment(until), "a time");
  const bool woken = scheduler->wait(&waiting[address], moment(until), "an address");
  if (auto at = waiting.find(address); at != waiting.end() && at->second.first == nullptr) waiting.erase(at);
  return woken;
}

void wake(const void* address) {
  if (auto at = waiting.find(address); at != waiting.end()) scheduler->wake_all(at->second);
}

Random& chance() { return scheduler->program; }
uint64_t below(uint64_t bound) { return chance().below(bound); }
bool one_in(uint64_t n) { return n != 0 && below(n) == 0; }
Time between(Time least, Time most) {
  return least + static_cast<Time>(below(static_cast<uint64_t>(most - least) + 1));
}

void on_fail(std::function<void(const std::string&)> handler) { failed = std::move(handler); }

void fail(const std::string& why) {
  if (failed) failed(why);
  else std::fprintf(stderr, "%s\n", why.c_str());
  std::_Exit(1);
}

uint64_t fingerprint() { return scheduler == nullptr ? 0 : scheduler->fingerprint(); }

}  // namespace skerry::sim
