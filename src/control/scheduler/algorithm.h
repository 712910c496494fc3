// One scheduling decision: filter, score, choose. Ties are broken by the given random generator.
#pragma once

#include "control/scheduler/extension.h"
#include "control/scheduler/plugins.h"
#include "lib/base/random.h"

namespace skerry::scheduler {

using AllNeeds = std::vector<std::unique_ptr<Needs>>;

// All filters of an attempt as one. It leaves room for nominated pods that are no less important.
class Sieve final : public Filter {
 public:
  explicit Sieve(const Attempt& attempt, std::span<const std::unique_ptr<Needs>> needs = {});
  const Attempt& attempt() const { return attempt_; }
  Fit check(const NodeInfo& info, Objections* why) override;
  void suppose(const PodView& pod, const NodeInfo& info, int change) override;
  // Those of the nodes that one of the needs prefers, or all if there is none.
  Nodes preferred_among(Nodes nodes) const;

 private:
  Fit check_as_it_is(const NodeInfo& info, Objections* why);
  Fit check_with_nominated(const NodeInfo& info, Objections* why);

  const Attempt attempt_;
  const std::span<const std::unique_ptr<Needs>> needs_;
  std::vector<FilterPtr> filters_;
};

struct Decision {
  std::string node{};     // empty: nowhere
  std::string message{};  // why nowhere
  Nodes crowded{};        // and the nodes that might do without some of their pods
};

class Algorithm {
 public:
  explicit Algorithm(Random& random) : random_(random) {}
  // The node that the pod is nominated for is taken if it will do.
  Decision decide(Sieve& sieve, const std::string& nominated = "");

 private:
  Nodes find_feasible(Sieve& sieve);
  const NodeInfo& choose(const Attempt& attempt, const Nodes& feasible);

  Random& random_;
  size_t next_node_ = 0;  // in a large cluster each search goes on where the last one had found enough
};

}  // namespace skerry::scheduler
