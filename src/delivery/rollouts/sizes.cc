#include "delivery/rollouts/sizes.h"

#include <algorithm>
#include <cmath>

namespace skerry::rollouts {

Split split_by_weight(int64_t replicas, int64_t percent, bool may_surge) {
  if (replicas == 0 || percent == 0) return {0, replicas};
  if (percent == 100) return {replicas, 0};
  Split best = percent < 50 ? Split{0, replicas} : Split{replicas, 0};  // all that one pod can do
  double least = 100;
  for (int64_t total = std::max<int64_t>(replicas, 2); total <= replicas + may_surge; ++total) {
    const int64_t canary = std::clamp<int64_t>((total * percent + 50) / 100, 1, total - 1);
    const double off = std::abs(static_cast<double>(100 * canary - percent * total)) / static_cast<double>(total);
    if (off < least) best = {canary, total - canary};
    least = std::min(least, off);
  }
  return best;
}

controllers::Sizes approach(const controllers::DeploymentFacts& bounds, const std::vector<Size>& sets) {
  int64_t room = bounds.replicas + bounds.surge, spare = bounds.unavailable - bounds.replicas;
  for (const Size& set : sets) {
    room -= set.now;
    spare += std::min(set.available, set.now);
  }
  controllers::Sizes sizes;
  for (const Size& set : sets) {
    // Pods that are not available serve nobody, and are the first that a ReplicaSet removes.
    const int64_t useful = std::min(set.now, std::max(set.wanted, set.available));
    const int64_t less = std::max<int64_t>(0, std::min(useful - set.wanted, spare));
    spare -= less;
    sizes.push_back(useful - less);
  }
  for (size_t i = sets.size(); i-- > 0;) {
    const int64_t more = std::max<int64_t>(0, std::min(sets[i].wanted - sizes[i], room));
    room -= more;
    sizes[i] += more;
  }
  return sizes;
}

}  // namespace skerry::rollouts
