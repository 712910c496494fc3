#include "lib/cel/time.h"

#include <cmath>
#include <cstdlib>

#include "lib/base/clock.h"
#include "lib/base/decimal.h"
#include "lib/base/duration.h"
#include "lib/cel/evaluation.h"

namespace skerry::cel {
namespace {

std::optional<int64_t> offset_of(Evaluation& e, std::string_view zone, int64_t at) {
  if (zone.empty() || zone == "UTC") return 0;
  if (size_t colon = zone.find(':'); colon != std::string_view::npos) {
    int sign = zone[0] == '-' ? -1 : 1;
    std::string_view hours = zone.substr(0, colon), minutes = zone.substr(colon + 1);
    if (zone[0] == '-' || zone[0] == '+') hours.remove_prefix(1);
    auto number = [](std::string_view text) {
      bool digits = text.size() == 2 && text.find_first_not_of("0123456789") == std::string_view::npos;
      return digits ? (text[0] - '0') * 10 + (text[1] - '0') : 100;
    };
    if (number(hours) > 23 || number(minutes) > 59) return std::nullopt;
    return sign * (number(hours) * 3600 + number(minutes) * 60);
  }
  const auto& known = e.zone(zone);
  if (!known) return std::nullopt;
  return std::chrono::seconds(known->offset_at(WallTime(std::chrono::seconds(at)))).count();
}

}  // namespace

Value parse_timestamp(Evaluation& e, std::string_view text) {
  std::string whole(text);
  if (text.size() == 10) whole += "T00:00:00Z";  // format: date
  auto time = parse_rfc3339_civil(whole);
  // Go insists on capital letters and a full stop, and knows no leap seconds.
  if (!time || whole.find_first_of("tz,") != std::string::npos || whole.substr(17, 2) == "60")
    return e.error("invalid RFC 3339 timestamp \"" + std::string(text) + "\"");
  if (time->unix_seconds < kFirstSecond || time->unix_seconds > kLastSecond) return Value::error("timestamp overflow");
  return Value::timestamp(time->unix_seconds, static_cast<uint32_t>(time->nanos));
}

Value parse_duration(Evaluation& e, std::string_view text) {
  const auto duration = parse_exact_duration(text);
  return duration ? Value::duration(duration->count())
                  : e.error("type conversion error from 'string' to 'google.protobuf.Duration'");
}

std::string format_timestamp(const Value& t) {
  CivilTime time{t.integer(), static_cast<int32_t>(t.nanoseconds())};
  if (time.nanos == 0) return format_rfc3339(time);
  std::string out = format_rfc3339(time, 9);
  out.pop_back();
  out.erase(out.find_last_not_of('0') + 1);
  return out + "Z";
}

std::string format_duration(int64_t nanoseconds) {
  return decimal_fixed(static_cast<double>(nanoseconds / 1'000'000'000) +
                       static_cast<double>(nanoseconds % 1'000'000'000) / 1e9) +
         "s";
}

std::string format_double(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  std::string scientific = decimal_scientific(value);
  int exponent = std::atoi(scientific.c_str() + scientific.find('e') + 1);
  return exponent < -4 || exponent >= 6 ? scientific : decimal_fixed(value);
}

Value time_part(Evaluation& e, const Value& timestamp, TimePart part, std::string_view zone) {
  using namespace std::chrono;
  e.spend(zone.empty() ? 1 : 500);
  auto offset = offset_of(e, zone, timestamp.integer());
  if (!offset) return e.error("unknown time zone " + std::string(zone));
  sys_seconds time{std::chrono::seconds{timestamp.integer() + *offset}};
  auto day = floor<days>(time);
  year_month_day date{day};
  hh_mm_ss clock{time - day};
  auto number = [&]() -> int64_t {
    switch (part) {
      case TimePart::kYear:
        return static_cast<int>(date.year());
      case TimePart::kMonth:
        return static_cast<unsigned>(date.month()) - 1;
      case TimePart::kDayOfYear:
        return (day - sys_days{date.year() / January / 1}).count();
      case TimePart::kDayOfMonth:
        return static_cast<unsigned>(date.day()) - 1;
      case TimePart::kDate:
        return static_cast<unsigned>(date.day());
      case TimePart::kDayOfWeek:
        return weekday{day}.c_encoding();
      case TimePart::kHours:
        return clock.hours().count();
      case TimePart::kMinutes:
        return clock.minutes().count();
      case TimePart::kSeconds:
        return clock.seconds().count();
      default:
        return timestamp.nanoseconds() / 1'000'000;
    }
  };
  return Value::integer(number());
}

}  // namespace skerry::cel
