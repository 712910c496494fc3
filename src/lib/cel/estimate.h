// What an expression can cost at most, and at least: Kubernetes decides by it which rules a schema may have.
#pragma once

#include "lib/cel/ast.h"
#include "lib/cel/cost.h"
#include "lib/cel/environment.h"

namespace skerry::cel {

// Of a checked expression. Sizes are known of literals, and of what is reached from variables whose types a schema
// declared (Type::max_size).
Range estimate_cost(const Ast& ast, const Environment& environment);

}  // namespace skerry::cel
