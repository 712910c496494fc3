// EventPlanner: turns notifications into Kubernetes events, at a rate that does not depend on the size of the fleet.
// It does no I/O and is not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "delivery/alerts/dispatcher.h"

namespace skerry::alerts {

struct PlannedEvent {
  std::string site{};  // empty: the event is about the Fleet
  std::string type{}, reason{}, message{};
};

class EventPlanner {
 public:
  static constexpr int kBurst = 100;
  static constexpr seconds kRefill{10};

  // The routing of the dispatcher whose notifications become events.
  static Routing routing() { return {.group_wait = seconds(1), .group_interval = seconds(5)}; }

  // Each site gets an event while the budget lasts. The rest are counted in one event of the Fleet.
  std::vector<PlannedEvent> plan(const Notification& notification, MonoTime now);

 private:
  bool take_from_budget(MonoTime now);

  MonoTime full_at_ = MonoTime::min();  // when the budget will be whole again
};

}  // namespace skerry::alerts
