// The add-on that spreads pods out again after a machine returns.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "control/scheduler/profile.h"
#include "kube/client/add_on.h"

namespace skerry::rebalancer {

struct Settings {
  bool moves_single_pods = false;                // those of workloads with one replica
  milliseconds delay = std::chrono::minutes(5);  // for which a node must have been available
  std::vector<scheduler::Profile> profiles{scheduler::Profile()};
  // Returns when to ask again if no pod may be evicted now, as outside of a maintenance window. May be empty.
  std::function<Result<std::optional<WallTime>>(client::Client& client, WallTime now)> closed_until{};
};

std::unique_ptr<client::AddOn> make_controller(client::AddOnContext& context, Settings settings);

}  // namespace skerry::rebalancer
