// When a failed run is repeated. Pure.
#pragma once

#include <chrono>
#include <optional>

#include "lib/json/json.h"

namespace skerry::gitops {

// The delay before the next attempt, from one second to one day; nothing if the limit is reached.
// `policy` is spec.retry, and `retries` is the number of retries so far.
std::optional<std::chrono::seconds> retry_delay(const Json& policy, bool installing, int64_t retries);

}  // namespace skerry::gitops
