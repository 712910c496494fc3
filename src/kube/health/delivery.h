// The causes that the status of a Source, an Application, a Site or the Fleet shows.
#pragma once

#include <optional>
#include <string>

#include "kube/health/cause.h"

namespace skerry::health {

// Of a Source or an Application that is not suspended. A status that is behind its spec counts as in progress.
std::optional<Cause> reconcile_cause(const std::string& kind, const Json& object);
// Of a Site that is degraded, or whose health is unknown although it is not offline.
std::optional<Cause> site_cause(const Json& site);
std::optional<Cause> fleet_cause(const Json& fleet);
// Of a Fleet whose repository has objects that reach no site, or whose hub does not know what its sites run.
std::optional<Cause> coverage_cause(const Json& fleet);

}  // namespace skerry::health
