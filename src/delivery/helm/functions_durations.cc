// time.Duration, and Helm's functions of it.
#include <cmath>

#include "delivery/helm/functions.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/gotemplate/go_number.h"

namespace skerry::helm {
namespace {

constexpr int64_t kNanosOfSecond = 1'000'000'000, kNanosOfMinute = 60 * kNanosOfSecond,
                  kNanosOfHour = 60 * kNanosOfMinute;
constexpr std::string_view kDurationName = "time.Duration";

// A duration, a text such as "1h30m", or a number of seconds.
std::optional<int64_t> nanos_in(const Value& value) {
  if (value.type() != nullptr && value.type()->name == kDurationName) return to_whole(value);
  std::optional<double> count;
  if (value.is_string()) {
    if (const auto parsed = parse_exact_duration(trim(value.string()))) return parsed->count();
    count = output::go_template::parse_go_float(trim(value.string()));
  } else if (value.kind() == Value::Kind::kInt || value.kind() == Value::Kind::kFloat) {
    count = to_real(value);
  }
  if (!count || !(std::fabs(*count) < 9.2e9)) return std::nullopt;
  const double whole = std::trunc(*count);
  return static_cast<int64_t>(whole) * kNanosOfSecond + std::llround((*count - whole) * 1e9);
}

int64_t whole_units(const Value& duration, int64_t unit) { return nanos_in(duration).value_or(0) / unit; }

double fractional_units(const Value& duration, int64_t unit) {
  const int64_t nanos = nanos_in(duration).value_or(0), whole = nanos / unit;
  return static_cast<double>(whole) + static_cast<double>(nanos % unit) / static_cast<double>(unit);
}

// Towards zero, or with `rounds` to the nearest multiple and half away from zero.
Value multiple_of(Heap& heap, const Value& duration, int64_t unit, bool rounds) {
  int64_t nanos = nanos_in(duration).value_or(0);
  if (unit <= 0) return duration_value(heap, nanos);
  const int64_t rest = nanos % unit;
  nanos -= rest;
  if (rounds && std::abs(rest) >= unit - std::abs(rest) &&
      __builtin_add_overflow(nanos, rest < 0 ? -unit : unit, &nanos))
    nanos = rest < 0 ? INT64_MIN : INT64_MAX;
  return duration_value(heap, nanos);
}

Result<Value> required_duration(const Call& c) {
  const auto nanos = nanos_in(c[0]);
  if (!nanos) return chart_error("could not parse duration " + in_quotes(to_text(c[0])));
  return duration_value(c.heap, *nanos);
}

constexpr Function kDurationMethods[] = {
    {"Hours", "", GIVES(fractional_units(c.receiver, kNanosOfHour))},
    {"Minutes", "", GIVES(fractional_units(c.receiver, kNanosOfMinute))},
    {"Seconds", "", GIVES(fractional_units(c.receiver, kNanosOfSecond))},
    {"Milliseconds", "", GIVES(whole_units(c.receiver, 1'000'000))},
    {"Microseconds", "", GIVES(whole_units(c.receiver, 1000))},
    {"Nanoseconds", "", GIVES(whole_units(c.receiver, 1))},
    {"Round", "i", GIVES(multiple_of(c.heap, c.receiver, c.number(0), true))},
    {"Truncate", "i", GIVES(multiple_of(c.heap, c.receiver, c.number(0), false))},
};
constexpr NamedType kDurationType{.name = kDurationName, .is_struct = true, .method = [](std::string_view name) {
                                    return find_function(kDurationMethods, name);
                                  }};

constexpr Function kDurationFunctions[] = {
    {"mustToDuration", "a", required_duration},
    {"durationWeeks", "a", GIVES(fractional_units(c[0], kNanosOfHour) / 24 / 7)},
    {"durationDays", "a", GIVES(fractional_units(c[0], kNanosOfHour) / 24)},
    {"durationHours", "a", GIVES(fractional_units(c[0], kNanosOfHour))},
    {"durationMinutes", "a", GIVES(fractional_units(c[0], kNanosOfMinute))},
    {"durationSeconds", "a", GIVES(fractional_units(c[0], kNanosOfSecond))},
    {"durationMilliseconds", "a", GIVES(whole_units(c[0], 1'000'000))},
    {"durationMicroseconds", "a", GIVES(whole_units(c[0], 1000))},
    {"durationNanoseconds", "a", GIVES(whole_units(c[0], 1))},
    {"durationRoundTo", "aa", GIVES(multiple_of(c.heap, c[0], whole_units(c[1], 1), true))},
    {"durationTruncateTo", "aa", GIVES(multiple_of(c.heap, c[0], whole_units(c[1], 1), false))},
};

}  // namespace

Functions duration_functions() { return kDurationFunctions; }

Value duration_value(Heap& heap, int64_t nanos) {
  return named_integer(heap, kDurationType, Value::int64(nanos), format_duration(std::chrono::nanoseconds(nanos)));
}

}  // namespace skerry::helm
