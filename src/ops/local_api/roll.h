// The next step from the pods that a workload has on this node to those it is to have. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace skerry::onsite {

struct Member {
  enum class Is { kRunning, kHeld, kEnding };  // only pods of the API are held: kept from running
  std::string uid;
  bool own = false;   // made on site
  bool fits = false;  // it is as the workload wants its pods
  bool ready = false;
  Is is = Is::kRunning;
};

struct Goal {
  int64_t wanted = 0;
  int64_t surge = 0, unavailable = 0;  // so many more may run meanwhile, so many fewer be ready
  bool exclusive = false;              // none starts before all that go have ended
  bool makes_pods = true;              // false: the cluster does, and none goes early unless one of those waits
};

struct Step {
  int64_t make = 0;
  std::vector<std::string> release, stop;
  bool operator==(const Step&) const = default;
};

// Pods of the API that fit come before those made on site.
Step next_step(Goal goal, std::vector<Member> members);

}  // namespace skerry::onsite
