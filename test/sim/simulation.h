// Simulation: a program on one thread and in its own time, the same each time for the same seed.
//
// What waits through lib/base/thread.h runs in it unchanged: its threads are fibers, and the seed decides which of them
// goes on wherever one could be interrupted (taking a lock, waiting, notifying, sleeping, starting a thread). While all
// wait, time jumps to the next moment somebody waits for; an hour costs nothing. If there is none they would wait for
// ever: that ends the run with a list of who waits for what, and so does a run in which time no longer gets on.
//
//   Simulation simulation(seed);
//   simulation.run([&] {              // as process 0; everything under test is made and destroyed in here
//     auto server = simulation.start("server", [&] { run_server(simulation.clock(), simulation.random()); });
//     sleep_for(seconds(10));
//     simulation.kill(server);        // as kill -9: no destructor runs, whatever it was doing
//   });
//
// What would make two runs differ: real time and randomness (SystemClock and SystemRandom are simulated as well),
// addresses as keys of an order, other threads. A std::mutex must not be held where anybody may wait or take a lock of
// lib/base/thread.h; thread_local values are common to all fibers.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/thread.h"

namespace skerry::sim {

class Scheduler;

class Simulation {
 public:
  using Process = uint32_t;

  explicit Simulation(uint64_t seed, WallTime start = WallTime(std::chrono::hours(24 * 365 * 56)));
  ~Simulation();
  Simulation(const Simulation&) = delete;
  Simulation& operator=(const Simulation&) = delete;

  // Returns when `main` does; what else is running then never goes on, as when a process exits. Throws what any thread
  // of it let out (so a test's REQUIRE works everywhere in it), and std::runtime_error if all wait for ever. Once for
  // each Simulation.
  void run(std::function<void()> main);

  // The one that the calling thread is in; null on a real thread.
  static Simulation* current();

  // Time as the calling process sees it: mono() is the same for all, now() may have been set. May be used before and
  // after run().
  const Clock& clock() const;
  // For the program. What decides who goes on is another sequence, so that drawing more or less here does not change
  // that.
  Random& random();
  // Of all that was decided until now: two runs of the same seed that differ here leaned on something that is not
  // simulated.
  uint64_t fingerprint() const;

  // All below: while it runs, from inside.

  // Starts a process: `main` and all threads started by it. It has ended when `main` returned; its other threads then
  // never go on.
  Process start(std::string name, std::function<void()> main);
  Process self() const;
  bool alive(Process process) const;
  // None of its threads ever goes on, and nothing of it is destroyed. A process may kill itself: that does not return.
  // What it shared with others stays as it was at that moment, locks that it held stay locked, and its memory is lost.
  void kill(Process process);
  // Sets the calendar of one process forward or back, against what it was; its mono() does not change.
  void shift_calendar(Process process, std::chrono::nanoseconds by);

 private:
  std::unique_ptr<Scheduler> scheduler_;
};

}  // namespace skerry::sim
