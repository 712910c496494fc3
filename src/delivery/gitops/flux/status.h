// The status of Flux's objects, in the form that its command line and its users' health checks read. Pure.
#pragma once

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::gitops::flux {

// Of a source with the files of this Source, or of a Kustomization or HelmRelease with this Application.
Json source_status(const Json& object, const Json& source, WallTime now);
Json application_status(const Json& object, const Json& application, WallTime now);
// Of a HelmRelease whose chart cannot be fetched. It can be ready only if an earlier fetch has brought that chart.
Json failed_chart_status(const Json& object, Json application, const std::string& error, bool has_chart, WallTime now);
// Of an object for which nothing is fetched or applied.
Json settled_status(const Json& object, const std::string& message, WallTime now);
Json failed_status(const Json& object, const Error& error, WallTime now);
// It has no condition Ready, so that no Kustomization waits for it.
Json unsupported_status(const Json& object, WallTime now);

}  // namespace skerry::gitops::flux
