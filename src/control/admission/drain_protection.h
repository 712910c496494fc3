// DrainProtection: refuses evictions from a cordoned node that the cluster cannot spare (kube/departure/check.h).
//
// The refusal is a 429, as for a disruption budget, so every drain tool waits and retries. Cordoning such a node gives
// a warning, because a drain that finds no pod evicts nothing.
#pragma once

#include <memory>

#include "control/admission/plugin.h"
#include "kube/departure/probes.h"

namespace skerry::admission {

std::unique_ptr<Plugin> make_drain_protection(Reader reader, departure::Probes probes, const Clock& clock);

}  // namespace skerry::admission
