// What a call costs while a program runs. Kubernetes' formulas for this differ from those of its estimate (cost.h).
#pragma once

#include <span>

#include "lib/cel/cost.h"
#include "lib/cel/evaluation.h"

namespace skerry::cel {

// `args` have the kinds that the overload declares. `dispatched`: the type checker left more than one overload.
uint64_t runtime_cost(Evaluation& e, Cost rule, std::span<const Value> args, bool dispatched);

}  // namespace skerry::cel
