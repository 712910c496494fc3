// Refuses a change of a backup group that would take away the only copy of a member's replicated volumes.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "kube/client/client.h"

namespace skerry::estate {

struct GroupChange {
  std::vector<std::string> nodes{};
  std::string code{};  // The recovery code with which they are enabled. Empty if they are disabled.
};

// `responds` asks a node's kubelet API, because its Ready condition lags behind a failure.
Status check_group_change(client::Client& client, const GroupChange& change,
                          const std::function<bool(const std::string& node)>& responds);

}  // namespace skerry::estate
