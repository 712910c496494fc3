// Ages as kubectl prints them.
#pragma once

#include <string>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::output {

// The age of a timestamp in JSON ("2026-01-01T00:00:00Z", also with fractions): "<unknown>" where it is missing.
std::string age_since(const Json& timestamp, WallTime now);

}  // namespace skerry::output
