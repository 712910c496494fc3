// The answers of Prometheus' query API. Pure.
#pragma once

#include <string_view>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::client {

// The numbers of a vector or matrix as an array, or the number of a scalar. A partial result is an error.
Result<Json> prometheus_result(std::string_view answer);

}  // namespace skerry::client
