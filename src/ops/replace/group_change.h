// Finds the members whose replicated volumes would lose their only copy through a change of their backup group.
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

struct EndangeredBackup {
  std::string node;
  std::string claims;  // As a phrase.
};

// `responds` asks a node's kubelet API, because its Ready condition lags behind a failure.
Result<std::vector<EndangeredBackup>> endangered_backups(client::Client& client, const GroupChange& change,
                                                         const std::function<bool(const std::string& node)>& responds);

}  // namespace skerry::estate
