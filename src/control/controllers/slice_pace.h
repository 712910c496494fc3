// SlicePace: how soon the EndpointSlices of one Service may be written again. Thread-safe.
//
// Every node receives every write, so a Service whose pods change one after another would keep a large cluster's server
// busy with sending. The first change is written at once. Further ones are gathered for a millisecond for every five
// nodes, up to a second. For new endpoints, that is multiplied when many Services change at once. Otherwise the sending
// would slow down their pods' updates, each of which would then cause a write of its own.
#pragma once

#include <algorithm>
#include <atomic>
#include <map>
#include <set>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/guarded.h"

namespace skerry::controllers {

class SlicePace {
 public:
  void count_node(int change) { nodes_ += change; }

  // An endpoint that gets traffic may have to go. Call wait_for() afterwards.
  void note_urgent(const std::string& service) { state_.lock()->urgent.insert(service); }

  // Returns the pause that begins. Unless that is zero, call wait_for() after it, which forgets the Service.
  milliseconds note_write(const std::string& service, MonoTime now) {
    constexpr int64_t kServicesPerPause = 10;
    constexpr milliseconds kLongestPause = seconds(15);
    auto state = state_.lock();
    const milliseconds alone(std::min(nodes_ / 5, 1000));
    const milliseconds pause = std::min(alone * (1 + std::ssize(state->paused) / kServicesPerPause), kLongestPause);
    if (pause.count() > 0) state->paused[service] = {.end_if_urgent = now + alone, .end = now + pause};
    return pause;
  }

  // Zero if it may be written now.
  milliseconds wait_for(const std::string& service, MonoTime now) {
    auto state = state_.lock();
    if (const auto it = state->paused.find(service); it != state->paused.end()) {
      const MonoTime end = state->urgent.contains(service) ? it->second.end_if_urgent : it->second.end;
      if (end > now) return std::chrono::ceil<milliseconds>(end - now);
      state->paused.erase(it);
    }
    state->urgent.erase(service);
    return {};
  }

 private:
  struct Pause {
    MonoTime end_if_urgent, end;
  };
  struct State {
    std::map<std::string, Pause> paused{};
    std::set<std::string> urgent{};
  };

  std::atomic<int> nodes_{0};
  Guarded<State> state_;
};

}  // namespace skerry::controllers
