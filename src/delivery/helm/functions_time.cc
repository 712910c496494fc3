// Dates and times. Local time is UTC.
#include <algorithm>

#include "delivery/helm/rendering.h"
#include "delivery/helm/time_layout.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/base/time_zone.h"

namespace skerry::helm {
namespace {

constexpr int64_t kBillion = 1'000'000'000, kLastSecond = 253'402'200'000;
constexpr char kOffsetEntry[] = "+";  // no template can write it as a field
constexpr size_t kLongestLayout = 256;

CivilTime from_nanos(int64_t unix_seconds, int64_t nanos) {
  const int64_t rest = nanos % kBillion;
  return {std::clamp(unix_seconds + nanos / kBillion - (rest < 0), kYearZero, kLastSecond),
          static_cast<int32_t>(rest < 0 ? rest + kBillion : rest)};
}

// A time, or its seconds; anything else means now.
CivilTime time_in(const Call& c, const Value& value) {
  const Value* whole = value.is_map() ? value.find("Unix") : &value;
  if (whole == nullptr || whole->kind() != Value::Kind::kInt)
    return from_nanos(0, rendering(c).now().time_since_epoch().count());
  const Value* nanos = value.is_map() ? value.find("Nanosecond") : nullptr;
  return from_nanos(std::clamp(whole->integer(), kYearZero, kLastSecond), nanos != nullptr ? to_whole(*nanos) : 0);
}

seconds held_in_nanos(int64_t count) { return seconds(std::clamp(count, -9 * kBillion, 9 * kBillion)); }

ZonedTime zoned_in(const Call& c, const Value& value) {
  const Value* offset = value.is_map() ? value.find(kOffsetEntry) : nullptr;
  return {time_in(c, value), offset != nullptr ? std::clamp(to_whole(*offset), -2 * kDaySeconds, 2 * kDaySeconds) : 0};
}

Result<Value> formatted_time(const Call& c, std::string_view layout, const ZonedTime& zoned) {
  if (layout.size() > kLongestLayout) return chart_error("the layout is too long");
  c.heap.work(500);
  return result_of(by_layout(layout, date_parts(zoned)));
}

Result<Value> date_text(const Call& c, std::string_view layout, const Value& when, const std::string& zone = "") {
  const CivilTime time = time_in(c, when);
  const auto found = is_time_zone(zone) ? TimeZone::find(zone) : std::nullopt;
  return formatted_time(c, layout,
                        {time, found ? found->offset_at(WallTime(held_in_nanos(time.unix_seconds))).count() : 0});
}

int64_t seconds_between(const Call& c, const Value& from, const Value& to) {
  return time_in(c, to).unix_seconds - time_in(c, from).unix_seconds;
}

// Saturates, as Go's Sub does.
int64_t nanos_between(const Call& c, const Value& from, const Value& to) {
  const CivilTime a = time_in(c, from), b = time_in(c, to);
  int64_t nanos = 0;
  if (__builtin_mul_overflow(b.unix_seconds - a.unix_seconds, kBillion, &nanos) ||
      __builtin_add_overflow(nanos, b.nanos - a.nanos, &nanos))
    return b.unix_seconds > a.unix_seconds ? INT64_MAX : INT64_MIN;
  return nanos;
}

Value time_value(Heap& heap, const ZonedTime& zoned);

Value later_by(const Call& c, const Value& when, int64_t nanos) {
  const auto [time, offset] = zoned_in(c, when);
  return time_value(c.heap, {from_nanos(time.unix_seconds + nanos / kBillion, time.nanos + nanos % kBillion), offset});
}

// AddDate YEARS MONTHS DAYS
Value later_date(const Call& c) {
  const ZonedTime zoned = zoned_in(c, c.receiver);
  const DateParts parts = date_parts(zoned);
  const auto added = [&](DatePart part, size_t i) {
    return parts[part] + std::clamp(c.number(i), -kBillion, kBillion);
  };
  const int64_t days = days_since_1970(added(kYear, 0), added(kMonth, 1), added(kDay, 2)) -
                       days_since_1970(parts[kYear], parts[kMonth], parts[kDay]);
  return time_value(c.heap, {from_nanos(zoned.time.unix_seconds + days * kDaySeconds, zoned.time.nanos), zoned.offset});
}

// To a multiple of a duration since the year 1.
Value aligned_time(const Call& c, bool rounds) {
  if (c.number(0) <= 0) return c.receiver;
  const CivilTime time = time_in(c, c.receiver);
  const auto unit = static_cast<uint64_t>(c.number(0));
  // (seconds * 10^9 + nanos) % unit, by doubling: the product needs more than 64 bits.
  uint64_t rest = static_cast<uint64_t>(time.nanos) % unit, term = static_cast<uint64_t>(kBillion) % unit;
  for (int64_t count = time.unix_seconds - kYearOne; count > 0; count /= 2, term = 2 * term % unit)
    if (count % 2 == 1) rest = (rest + term) % unit;
  return later_by(c, c.receiver,
                  rounds && 2 * rest >= unit ? static_cast<int64_t>(unit - rest) : -static_cast<int64_t>(rest));
}

Value named_part(const Call& c, const NamedType& type, DatePart part, std::string_view layout) {
  const DateParts parts = date_parts(zoned_in(c, c.receiver));
  return named_integer(c.heap, type, Value::integer(parts[part]), by_layout(layout, parts));
}

constexpr NamedType kMonthType{.name = "time.Month", .is_struct = true};
constexpr NamedType kWeekdayType{.name = "time.Weekday", .is_struct = true};
constexpr Function kTimeMethods[] = {
    {"Format", "s", GIVES(formatted_time(c, c.text(0), zoned_in(c, c.receiver)))},
    {"Month", "", GIVES(named_part(c, kMonthType, kMonth, "January"))},
    {"Weekday", "", GIVES(named_part(c, kWeekdayType, kWeekday, "Monday"))},
    {"UTC", "", GIVES(time_value(c.heap, {time_in(c, c.receiver)}))},
    {"Local", "", GIVES(time_value(c.heap, {time_in(c, c.receiver)}))},
    {"Location", "", GIVES(std::string(zoned_in(c, c.receiver).offset == 0 ? "UTC" : ""))},
    {"Before", "m", GIVES(nanos_between(c, c.receiver, c[0]) > 0)},
    {"After", "m", GIVES(nanos_between(c, c.receiver, c[0]) < 0)},
    {"Equal", "m", GIVES(nanos_between(c, c.receiver, c[0]) == 0)},
    {"Compare", "m", GIVES(Value::integer(std::clamp<int64_t>(nanos_between(c, c[0], c.receiver), -1, 1)))},
    {"Sub", "m", GIVES(duration_value(c.heap, nanos_between(c, c[0], c.receiver)))},
    {"Add", "i", GIVES(later_by(c, c.receiver, c.number(0)))},
    {"AddDate", "iii", GIVES(later_date(c))},
    {"Round", "i", GIVES(aligned_time(c, true))},
    {"Truncate", "i", GIVES(aligned_time(c, false))},
};
constexpr NamedType kTimeType{.name = "time.Time", .is_struct = true, .method = [](std::string_view name) {
                                return find_function(kTimeMethods, name);
                              }};

Value time_value(Heap& heap, const ZonedTime& zoned) {
  const DateParts parts = date_parts(zoned);
  const CivilTime& time = zoned.time;
  Value out = heap.map(&kTimeType);
  for (auto [name, part] : {std::pair<const char*, DatePart>("Year", kYear),
                            {"YearDay", kYearDay},
                            {"Day", kDay},
                            {"Hour", kHour},
                            {"Minute", kMinute},
                            {"Second", kSecond},
                            {"Nanosecond", kFraction},
                            {kOffsetEntry, kOffset}})
    out.set(name, Value::integer(parts[part]));
  out.set("IsZero", Value::boolean(time.unix_seconds == kYearOne && time.nanos == 0));
  out.set("Unix", Value::int64(time.unix_seconds));
  out.set("UnixMilli", Value::int64(time.unix_seconds * 1000 + time.nanos / 1'000'000));
  out.set("UnixMicro", Value::int64(time.unix_seconds * 1'000'000 + time.nanos / 1000));
  out.set("UnixNano", Value::int64(held_in_nanos(time.unix_seconds).count() * kBillion + time.nanos));
  out.set("String", Value::string(by_layout("2006-01-02 15:04:05.999999999 -0700 MST", parts)));
  out.set("", Value::string(by_layout("2006-01-02T15:04:05.999999999Z07:00", parts)));
  return out;
}

Result<Value> parsed_date(const Call& c) {
  c.heap.work(500);
  const auto zoned = c[0].size() > kLongestLayout ? std::nullopt : read_time(c.text(0), c.text(1));
  if (!zoned) return chart_error("parsing time " + in_quotes(c.text(1)) + " as " + in_quotes(c.text(0)));
  return time_value(c.heap, {from_nanos(zoned->time.unix_seconds, zoned->time.nanos), zoned->offset});
}

Result<Value> moved_date(const Call& c) {
  const int64_t nanos = TRY(parse_exact_duration(c.text(0))).count();
  return later_by(c, c[1], nanos);
}

std::string rough_duration(const Call& c) {
  const int64_t nanos = c[0].is_string()                    ? parse_exact_duration(c.text(0)).value_or(0).count()
                        : c[0].inner_type_name() == "int64" ? c.number(0)
                                                            : 0;
  const int64_t count = std::abs(c[0].type() == &kTimeType ? seconds_between(c, c[0], {}) : nanos / kBillion);
  for (auto [unit, name] : {std::pair(365 * kDaySeconds, "y"),
                            {30 * kDaySeconds, "mo"},
                            {kDaySeconds, "d"},
                            {3600, "h"},
                            {60, "m"},
                            {1, "s"}})
    if (count > unit) return std::to_string(count / unit) + name;
  return "0s";
}

Result<Value> duration_text(const Call& c) {
  const int64_t count = c[0].is_string()                    ? parse_int(c.text(0)).value_or(0)
                        : c[0].inner_type_name() == "int64" ? c.number(0)
                                                            : 0;
  return result_of(format_duration(held_in_nanos(count)));
}

constexpr Function kTimeFunctions[] = {
    {"now", "", GIVES(time_value(c.heap, {time_in(c, {})}))},
    {"date", "sa", GIVES(date_text(c, c.text(0), c[1]))},
    {"dateInZone", "sas", GIVES(date_text(c, c.text(0), c[1], c.text(2)))},
    {"date_in_zone", "sas", GIVES(date_text(c, c.text(0), c[1], c.text(2)))},
    {"htmlDate", "a", GIVES(date_text(c, "2006-01-02", c[0]))},
    {"htmlDateInZone", "as", GIVES(date_text(c, "2006-01-02", c[0], c.text(1)))},
    {"unixEpoch", "m", GIVES(std::to_string(time_in(c, c[0]).unix_seconds))},
    {"toDate", "ss", GIVES(parsed_date(c).value_or(time_value(c.heap, {{kYearOne, 0}})))},
    {"mustToDate", "ss", parsed_date},
    {"dateModify", "sm", GIVES(moved_date(c).value_or(c[1]))},
    {"date_modify", "sm", GIVES(moved_date(c).value_or(c[1]))},
    {"mustDateModify", "sm", moved_date},
    {"must_date_modify", "sm", moved_date},
    {"ago", "a", GIVES(format_duration(held_in_nanos(seconds_between(c, c[0], {}))))},
    {"duration", "a", duration_text},
    {"durationRound", "a", GIVES(rough_duration(c))},
};

}  // namespace

Functions time_functions() { return kTimeFunctions; }

}  // namespace skerry::helm
