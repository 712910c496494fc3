// The filters and scores, under the names that Kubernetes gives them. Pure; none keeps anything between attempts.
#pragma once

#include <span>

#include "control/scheduler/books.h"
#include "control/scheduler/profile.h"

namespace skerry::scheduler {

struct Attempt {
  const PodView& pod;
  const Books& books;
  const Profile& profile;
  std::vector<std::string> provided{};  // Needs::resources_provided()
};

enum class Fit { kYes, kNotNow, kNever };  // kNever: whichever pods leave the node

// How many nodes each reason has ruled out.
using Objections = std::map<std::string, int>;
// "0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu."
std::string none_available(size_t nodes, const Objections& objections);
std::string none_available(size_t nodes, const std::string& why);

// Made for one attempt, which outlives it.
class Filter {
 public:
  virtual ~Filter() = default;
  // `why` is null until it is known that no node will do; without it kNotNow may stand for kNever.
  virtual Fit check(const NodeInfo& node, Objections* why) = 0;
  // From now on as if the pod had come to the node (1) or left it (-1).
  virtual void suppose(const PodView&, const NodeInfo&, int /*change*/) {}
};
using FilterPtr = std::unique_ptr<Filter>;

inline Fit objection(Fit fit, Objections* why, const char* reason) {
  if (why != nullptr) ++(*why)[reason];
  return fit;
}

// 0 to 100 for each of the nodes; empty: all are as good.
using Scores = std::vector<double>;

struct Plugin {
  std::string_view name;
  FilterPtr (*filter)(const Attempt&);  // gives null where every node will do
  Scores (*score)(const Attempt&, const Nodes&);
  int64_t weight;
};
// In the order in which they filter. Either function may be null.
std::span<const Plugin> plugins();

// filters.cc
bool suits_node_affinity(const PodView& pod, const NodeView& node);
bool bears_taints(const PodView& pod, const NodeView& node);
FilterPtr cordon_filter(const Attempt& attempt);
FilterPtr taint_filter(const Attempt& attempt);
FilterPtr node_affinity_filter(const Attempt& attempt);
FilterPtr port_filter(const Attempt& attempt);
FilterPtr resource_filter(const Attempt& attempt);
// scores.cc
Scores taint_scores(const Attempt& attempt, const Nodes& nodes);
Scores node_affinity_scores(const Attempt& attempt, const Nodes& nodes);
Scores resource_scores(const Attempt& attempt, const Nodes& nodes);
Scores balance_scores(const Attempt& attempt, const Nodes& nodes);
Scores image_scores(const Attempt& attempt, const Nodes& nodes);
// spread.cc
FilterPtr spread_filter(const Attempt& attempt);
Scores spread_scores(const Attempt& attempt, const Nodes& nodes);
// company.cc
FilterPtr company_filter(const Attempt& attempt);
Scores company_scores(const Attempt& attempt, const Nodes& nodes);

}  // namespace skerry::scheduler
