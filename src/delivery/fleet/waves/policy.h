// How a commit goes over the fleet: `rollout` in the fleet's file.
#pragma once

#include <string>
#include <vector>

#include "kube/api/selector.h"
#include "lib/base/clock.h"

namespace skerry::fleet {

struct Wave {
  std::string name{};
  api::LabelSelector sites{};
  int percent = 100;  // of the sites that match and change, those of earlier waves included
  seconds soak{0};    // between its being healthy and the next
};

struct MaintenanceWindow {
  api::LabelSelector sites{};
  unsigned days = 0x7f;        // on which it opens; bit 0 is Sunday
  seconds from{0}, length{0};  // from local midnight
};

struct RolloutPolicy {
  std::vector<Wave> waves{Wave{.name = "all"}};  // the last takes all that are left
  std::vector<MaintenanceWindow> windows{};      // a site that none is for may change at any time
  int max_unhealthy = 10;
  bool max_unhealthy_is_percent = true;  // of the sites in the waves begun, rounded down
  bool returns = true;                   // after a stop, sites get again what they had
  seconds health_timeout{900};           // for a site to become healthy
  seconds absent_timeout{600};           // that a wave waits for sites that are offline or say "not now"
};

}  // namespace skerry::fleet
