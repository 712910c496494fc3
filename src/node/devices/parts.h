// What both ways of giving devices to pods work with.
#pragma once

#include <functional>
#include <string>

#include "lib/base/backoff.h"
#include "lib/base/executor.h"
#include "node/plugins/grpc/cancel.h"
#include "node/sync/mirror.h"
#include "node/sync/node_state.h"

namespace skerry::agent {

struct DeviceParts {
  Mirror& mirror;
  NodeState& state;
  Executor& calls;  // may wait for a plugin
  const grpc::Cancel& cancel;
  // Both are called with a lock held, and only note it.
  std::function<void(const std::string& pod_uid)> wake;
  std::function<void(Json resources)> advertise;  // {capacity, allocatable} of all device plugins
};

inline constexpr seconds kDeviceCallTimeout{45};
inline constexpr Backoff kDeviceRetry{milliseconds(250), seconds(60)};

}  // namespace skerry::agent
