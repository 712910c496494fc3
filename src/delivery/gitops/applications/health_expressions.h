// Flux's custom health checks: `healthCheckExprs` and `dependsOn[].readyExpr`, which are written in CEL. Pure.
#pragma once

#include <optional>
#include <string>

#include "delivery/gitops/applications/health.h"
#include "lib/base/result.h"

namespace skerry::gitops {

// Returns Invalid if an entry of this `healthCheckExprs` is incomplete or has a syntax error.
Status check_health_expressions(const Json& entries);

// Returns nothing if the `healthCheckExprs` of an Application's spec have no entry for the object. An expression that
// cannot be evaluated makes the health Unknown. That is not final, because the fields that it reads may appear later.
std::optional<Health> health_by_expressions(const Json& spec, const Json& object);

// Returns why the dependency is not ready, such as "does not exist" if it is null, or an empty string if it is ready.
// Returns Invalid if the expression does not compile.
Result<std::string> unmet_dependency(const std::string& ready_expression, const Json& self, const Json& dependency);

}  // namespace skerry::gitops
