// Settling: the wait between the change of a Service's EndpointSlices and the first measurement through it.
//
// Nodes do not acknowledge EndpointSlices, and the server sends them in batches to a large cluster.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/guarded.h"

namespace skerry::rollouts {

class Settling {
 public:
  using Selected = std::map<std::string, std::string>;  // The pod template hash, by Service.

  // Call it while the EndpointSlices agree with `selected`. The wait is a second for each 100 nodes.
  bool is_over(const std::string& rollout, const Selected& selected, size_t nodes, MonoTime now) {
    if (selected.empty()) return true;
    auto changes = changes_.lock();
    Change& change = (*changes)[rollout];
    if (change.selected != selected) change = {selected, now};
    return now - change.seen >= seconds(std::min<size_t>(nodes / 100, 30));
  }
  void forget(const std::string& rollout) { changes_.lock()->erase(rollout); }

 private:
  struct Change {
    Selected selected;
    MonoTime seen;
  };
  Guarded<std::map<std::string, Change>> changes_;
};

}  // namespace skerry::rollouts
