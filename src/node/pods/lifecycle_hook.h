// Lifecycle hooks: postStart and preStop of a container.
#pragma once

#include <functional>
#include <string>

#include "lib/base/executor.h"
#include "node/pods/prober.h"

namespace skerry::agent {

struct HookResult {
  bool failed = false;
  std::string http_fallback{};  // the message of a LifecycleHTTPFallback event, if one is due
};

// Runs `handler` on `pool` and calls `done` there. `handler` and `target` are copied. As in Kubernetes, any HTTP status
// is a success. tcpSocket does nothing. `done` is not called for a hook that the agent's shutdown has cancelled.
void run_hook(runtime::Runtime& runtime, Executor& pool, const Json& handler, const ProbeTarget& target,
              std::chrono::milliseconds timeout, std::function<void(const HookResult&)> done);

}  // namespace skerry::agent
