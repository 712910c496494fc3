// Times and durations as Go writes and reads them, and the texts of doubles.
#pragma once

#include <string>
#include <string_view>

#include "lib/cel/value.h"

namespace skerry::cel {

inline constexpr int64_t kFirstSecond = -62135596800;  // 0001-01-01T00:00:00Z
inline constexpr int64_t kLastSecond = 253402300799;   // 9999-12-31T23:59:59Z

// An error for anything but RFC 3339, or a date alone.
Value parse_timestamp(Evaluation& e, std::string_view text);
// "1h30m", "-1.5s", "300ms"
Value parse_duration(Evaluation& e, std::string_view text);
std::string format_timestamp(const Value& timestamp);
std::string format_duration(int64_t nanoseconds);  // "5400s"
std::string format_double(double value);           // "%g"

enum class TimePart { kYear, kMonth, kDayOfYear, kDayOfMonth, kDate, kDayOfWeek, kHours, kMinutes, kSeconds, kMillis };
// In a zone: "" (UTC), "-08:00", "Europe/Berlin".
Value time_part(Evaluation& e, const Value& timestamp, TimePart part, std::string_view zone);

}  // namespace skerry::cel
