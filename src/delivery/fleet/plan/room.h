// Whether there is room at a site for what a commit adds: sums, not a rehearsal of the scheduler.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "delivery/fleet/plan/finding.h"
#include "kube/api/pod.h"

namespace skerry::fleet {

// Thousandths, by "cpu", "memory", "pods", ... of nodes, and by quota_key(). Doubles do not overflow.
using Amounts = std::map<std::string, double>;

std::string quota_key(const std::string& ns, const std::string& quota, const std::string& resource = "");
void add_amounts(Amounts& to, const api::ResourceAmounts& amounts, double times = 1, const std::string& prefix = "");
void raise_amounts(Amounts& to, const Amounts& at_least);

// What a change takes beyond what was there before it; negative where it gives back.
struct Demand {
  Amounts once{}, per_node{};
  Amounts largest_pod{};
  Amounts surge{};  // of a pod that must start before its predecessor may end

  void add(const Demand& other);
};

// `room`: PlanFacts::room. `quotas`: their limits.
std::vector<Finding> check_room(const Demand& demand, const Json& room, const Amounts& quotas);

}  // namespace skerry::fleet
