// From text to tree, with the macros expanded.
#pragma once

#include "lib/cel/ast.h"

namespace skerry::cel {

// Null, and why in `problems`, if the text is no expression.
Expr* parse(Ast& ast, Problems& problems);

// What a call becomes if it is a macro (has, all, exists, map, ...); null if it is none. A macro that is used wrongly
// is a problem.
Expr* expand_macro(Ast& ast, Problems& problems, const std::string& name, bool member, const std::vector<Expr*>& args,
                   uint32_t offset);

}  // namespace skerry::cel
