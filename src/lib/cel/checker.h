// Finds out the type of every part of an expression, and which functions are meant.
#pragma once

#include "lib/cel/ast.h"
#include "lib/cel/environment.h"

namespace skerry::cel {

struct CheckedAst {
  size_t slots = 0;  // how many values loops keep at the same time
};

// Names become the fully qualified ones. The ast is of use only if no problem was added.
CheckedAst check(Ast& ast, const Environment& environment, Problems& problems);

}  // namespace skerry::cel
