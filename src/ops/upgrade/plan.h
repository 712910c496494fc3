// Plan: which node of a cluster fetches a version, and which one changes to it now. Pure.
//
// One node at a time, servers first. Nodes fetch ahead, a few at once, so that a window is not spent on downloads. An
// agent that is away is passed over and has its turn when it is back; one that goes away in its turn holds all others
// up.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kube/departure/cluster.h"
#include "kube/departure/probes.h"
#include "ops/upgrade/orders.h"

namespace skerry::upgrade {

struct PlannedNode {
  std::string name{};
  bool selected = true, server = false, ready = true;
  std::string version{};  // bare
  Order order{};
  Report report{};
  bool asleep = false;  // An order wakes it (control/spares).
};
PlannedNode planned_node(const Json& node);
// It has its turn.
bool is_changing(const PlannedNode& node);

struct Goal {
  std::string version{};  // empty: there is no plan
  std::string id{};
  std::string not_now{};  // why no node may begin; empty: one may
};

struct Steps {
  std::map<std::string, Order> orders{};  // by node: those that change
  std::string state{};                    // "Progressing", "Waiting", "Stopped", "Complete"
  std::string message{};
  size_t upgraded = 0, total = 0;
  bool is_refused = false;   // The next node may not go now (kube/departure/check.h).
  bool is_changing = false;  // A node has its turn.
};

inline constexpr size_t kFetchAtOnce = 3;
// Calls the probes only when a node is about to begin.
Steps plan_steps(const Goal& goal, std::vector<PlannedNode> nodes, std::vector<departure::Volume> volumes = {},
                 const departure::Probes& probes = {});

}  // namespace skerry::upgrade
