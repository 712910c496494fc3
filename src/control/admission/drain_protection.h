// DrainProtection: refuses evictions from a cordoned node that the cluster cannot spare (kube/departure/check.h).
//
// The refusal is a 429, as for a disruption budget, so every drain tool waits and retries. Cordoning such a node gives
// a warning, because a drain that finds no pod evicts nothing.
#pragma once

#include <functional>
#include <memory>

#include "control/admission/plugin.h"

namespace skerry::admission {

// Both functions block until they have evidence that is newer than the call.
struct DrainProbes {
  std::function<Json()> members;  // Returns the list of `skerry member list`. It is empty without Raft.
  std::function<bool(const std::string& node)> responds;
};

std::unique_ptr<Plugin> make_drain_protection(Reader reader, DrainProbes probes, const Clock& clock);

}  // namespace skerry::admission
