// What the operators of arithmetic do. Values of kinds that do not fit together are an error.
#pragma once

#include "lib/cel/evaluation.h"

namespace skerry::cel {

Value add(Evaluation& e, const Value& a, const Value& b);
Value subtract(const Value& a, const Value& b);
Value multiply(const Value& a, const Value& b);
Value divide(const Value& a, const Value& b);
Value modulo(const Value& a, const Value& b);
Value negate(const Value& a);
inline Value no_overload() { return Value::error("no such overload"); }

}  // namespace skerry::cel
