// DrainProtection: refuses evictions from a cordoned node that the cluster cannot spare (kube/departure/check.h).
//
// The refusal is a 429, as for a disruption budget, so every drain tool waits and retries. Cordoning such a node gives
// a warning, because a drain that finds no pod evicts nothing.
#pragma once

#include <functional>
#include <memory>

#include "control/admission/plugin.h"

namespace skerry::admission {

// `members` returns the list of `skerry member list`. It is empty without Raft.
std::unique_ptr<Plugin> make_drain_protection(Reader reader, std::function<Json()> members);

}  // namespace skerry::admission
