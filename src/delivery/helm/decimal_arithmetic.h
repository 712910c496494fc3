// Sprig's addf, subf, mulf and divf, which compute in decimals, so that 0.1 + 0.2 is 0.3. Internal.
#pragma once

#include "delivery/helm/functions.h"

namespace skerry::helm {

// `operation` is one of + - * /. Exact until the result becomes a float64; a quotient has 16 decimal places.
Result<Value> decimal_arithmetic(Heap& heap, std::span<const Value> values, char operation);

}  // namespace skerry::helm
