// The facts from which the sleep of spare nodes is decided.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "control/scheduler/profile.h"
#include "kube/api/object.h"

namespace skerry::spares {

using Objects = std::vector<api::ObjectPtr>;

struct Cluster {
  Objects nodes{}, pods{}, namespaces{}, volumes{}, claims{}, budgets{}, services{};
  std::set<std::string> voter_hosts{};      // Those of servers and witnesses, from hosts_of_members().
  std::set<std::string> locally_changed{};  // Nodes whose pods have local changes.
  std::vector<scheduler::Profile> profiles{scheduler::Profile()};
};

}  // namespace skerry::spares
