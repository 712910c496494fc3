// Durations as Go writes and reads them: "1h2m3.5s". So they stand in Kubernetes' objects, flags and messages.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry {

// time.Duration.String(): "1m0s", "1.5s", "20ms", "0s".
std::string format_duration(std::chrono::nanoseconds duration);

// time.ParseDuration(), of which an error has the words: `time: missing unit in duration "5"`. BadRequest.
Result<std::chrono::nanoseconds> parse_exact_duration(std::string_view text);

// The same, limited to 1,000,000h (114 years) in either direction, so that the result can be added to a clock's time.
Result<std::chrono::nanoseconds> parse_duration(std::string_view text);

// A number of seconds that a user gave, with that same limit.
std::chrono::seconds limited_seconds(int64_t count);

}  // namespace skerry
