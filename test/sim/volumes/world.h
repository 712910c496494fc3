// World: the time, the pending events and the random numbers of one seed. Host: the condition of one machine.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/random.h"

namespace skerry::volume_sim {

using Duration = std::chrono::microseconds;
// Events that were scheduled for a Lifetime are dropped once it has been destroyed or replaced.
using Lifetime = std::shared_ptr<bool>;
inline Lifetime new_lifetime() { return std::make_shared<bool>(); }

class World {
 public:
  World(uint64_t seed, bool verbose) : seed_(seed), verbose_(verbose), random_(seed) {}

  Duration now() const { return now_; }
  void after(Duration delay, std::function<void()> action);
  void after(Duration delay, const Lifetime& lifetime, std::function<void()> action);
  void run_for(Duration duration);
  // Returns false if the condition is still false after `limit`.
  bool run_until(Duration limit, const std::function<bool()>& condition);

  uint64_t below(uint64_t bound) { return random_.below(bound); }
  bool chance(uint64_t percent) { return below(100) < percent; }
  Duration up_to(Duration most) { return Duration(below(static_cast<uint64_t>(most.count()) + 1)); }
  template <class T>
  T pick(const std::vector<T>& choices) {
    return choices[below(choices.size())];
  }

  void log(const std::string& text) const;
  // Ends the program.
  [[noreturn]] void fail(const std::string& text) const;

 private:
  const uint64_t seed_;
  const bool verbose_;
  SeededRandom random_;
  Duration now_{0};
  std::multimap<int64_t, std::function<void()>> events_;  // Those of one time run in the order of their creation.
};

struct Host final : Clock {
  Host(const World& in, std::string node) : world(in), name(std::move(node)) {}
  WallTime now() const override { return WallTime(world.now()); }
  MonoTime mono() const override { return MonoTime(world.now() - clock_origin); }
  bool runs() const { return powered && !suspended; }
  // A stalled disk blocks the main thread of the copy's process, but not its heartbeats.
  bool main_thread_runs() const { return runs() && !disk_stalled; }

  const World& world;
  const std::string name;
  Duration clock_origin{0};
  bool powered = true, suspended = false, disk_stalled = false;
  bool reaches_server = true, watch_is_stale = false;
  std::set<std::string> cannot_send_to;
  Duration latency{500};
  uint64_t bytes_per_ms = 100'000;
};

}  // namespace skerry::volume_sim
