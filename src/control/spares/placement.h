// Placement: predicts with the scheduler's filters where pods would fit if all spares were awake. Pure.
#pragma once

#include <optional>

#include "control/scheduler/books.h"
#include "control/spares/cluster.h"

namespace skerry::spares {

class Placement {
 public:
  explicit Placement(const Cluster& cluster);  // `cluster` outlives it.

  // Puts the pod, or its replacement, on the first of the nodes that fits, and returns that node or "".
  std::string place(const api::Object& pod, const std::vector<std::string>& nodes);
  // Whether the node's labels, taints and size allow the pod, whatever its other pods and its devices are.
  bool may_ever_fit(const api::Object& pod, const Json& node) const;
  // Undoes place().
  void put_back(const api::Object& pod);
  // The larger of the shares of the node's CPU and memory that the pods request.
  double utilization(const Objects& pods, const std::string& node) const;

 private:
  // The node affinities of the pod's volumes, or nothing if one of its claims does not exist.
  std::optional<std::vector<Json>> volume_selectors(const Json& pod) const;

  const Cluster& cluster_;
  scheduler::Books books_;
};

}  // namespace skerry::spares
