// SlicePace: how soon the EndpointSlices of one Service may be written again. Thread-safe.
//
// Every node receives every write, so a Service whose pods change one after another would keep a large cluster's server
// busy with sending. The first change is written at once. Further ones are gathered for a millisecond for every five
// nodes, up to a second. That is multiplied when many Services change at once. Otherwise the sending would slow down
// their pods' updates, each of which would then cause a write of its own.
#pragma once

#include <algorithm>
#include <atomic>
#include <map>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/guarded.h"

namespace skerry::controllers {

class SlicePace {
 public:
  void count_node(int change) { nodes_ += change; }

  // Returns the pause that begins. Unless that is zero, call wait_for() after it, which forgets the Service.
  milliseconds note_write(const std::string& service, MonoTime now) {
    constexpr int64_t kServicesPerPause = 10;
    constexpr milliseconds kLongestPause = seconds(15);
    auto paused = paused_until_.lock();
    const milliseconds alone(std::min(nodes_ / 5, 1000));
    const milliseconds pause = std::min(alone * (1 + std::ssize(*paused) / kServicesPerPause), kLongestPause);
    if (pause.count() > 0) (*paused)[service] = now + pause;
    return pause;
  }

  // Zero if it may be written now.
  milliseconds wait_for(const std::string& service, MonoTime now) {
    auto paused = paused_until_.lock();
    const auto it = paused->find(service);
    if (it == paused->end()) return {};
    if (it->second > now) return std::chrono::ceil<milliseconds>(it->second - now);
    paused->erase(it);
    return {};
  }

 private:
  std::atomic<int> nodes_{0};
  Guarded<std::map<std::string, MonoTime>> paused_until_;
};

}  // namespace skerry::controllers
