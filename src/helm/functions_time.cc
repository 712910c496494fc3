// Dates and durations. Local time is UTC.
#include <algorithm>
#include <array>

#include "base/duration.h"
#include "base/strings.h"
#include "base/time_zone.h"
#include "helm/rendering.h"

namespace skerry::helm {
namespace {

constexpr int64_t kBillion = 1'000'000'000, kDaySeconds = 86'400;
constexpr int64_t kYearOne = -62'135'596'800, kLastSecond = 253'402'200'000;
constexpr size_t kLongestLayout = 256;

enum DatePart {
  kYear,
  kMonth,
  kDay,
  kHour,
  kMinute,
  kSecond,
  kShortYear,
  kHalfDayHour,
  kHalfDay,
  kWeekday,
  kOffset,
  kZone,
  kFraction
};
using DateParts = std::array<int64_t, kFraction + 1>;

// Go's layouts show how one certain time is written. Of two words that begin alike, the longer stands first.
struct LayoutWord {
  std::string_view word;
  DatePart part;
  const char* names = nullptr;  // for 0, 1, ...; without them it is a number as wide as the word
};
constexpr LayoutWord kLayoutWords[] = {
    {"January", kMonth, "? January February March April May June July August September October November December"},
    {"Jan", kMonth, "? Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec"},
    {"Monday", kWeekday, "Sunday Monday Tuesday Wednesday Thursday Friday Saturday"},
    {"Mon", kWeekday, "Sun Mon Tue Wed Thu Fri Sat"},
    {"PM", kHalfDay, "AM PM"},
    {"pm", kHalfDay, "am pm"},
    {"MST", kZone, "UTC GMT"},
    {"Z07:00", kOffset},
    {"Z0700", kOffset},
    {"-07:00", kOffset},
    {"-0700", kOffset},
    {".000000000", kFraction},
    {".000000", kFraction},
    {".000", kFraction},
    {".999999999", kFraction},
    {".999999", kFraction},
    {".999", kFraction},
    {"2006", kYear},
    {"06", kShortYear},
    {"15", kHour},
    {"01", kMonth},
    {"1", kMonth},
    {"02", kDay},
    {"_2", kDay},
    {"2", kDay},
    {"03", kHalfDayHour},
    {"3", kHalfDayHour},
    {"04", kMinute},
    {"4", kMinute},
    {"05", kSecond},
    {"5", kSecond},
};

const LayoutWord* layout_word(std::string_view layout) {
  for (const LayoutWord& word : kLayoutWords)
    if (layout.starts_with(word.word) && !layout.starts_with("_2006")) return &word;
  return nullptr;
}

std::string widened(int64_t number, size_t width, char fill = '0') {
  const std::string text = std::to_string(number);
  return std::string(width - std::min(width, text.size()), fill) + text;
}

DateParts date_parts(CivilTime time, int64_t offset) {
  const std::string text = format_rfc3339(CivilTime{time.unix_seconds + offset, 0});
  DateParts parts{parse_int(text.substr(0, 4)).value_or(0)};
  for (size_t i = kMonth; i <= kSecond; ++i) parts[i] = parse_int(text.substr(2 + 3 * i, 2)).value_or(0);
  parts[kShortYear] = parts[kYear] % 100;
  parts[kHalfDayHour] = (parts[kHour] + 11) % 12 + 1;
  parts[kHalfDay] = parts[kHour] / 12;
  parts[kWeekday] = ((time.unix_seconds + offset - kYearOne) / kDaySeconds + 1) % 7;
  parts[kOffset] = parts[kZone] = offset;
  parts[kFraction] = time.nanos;
  return parts;
}

std::string word_text(const LayoutWord& word, int64_t value) {
  if (word.part == kOffset || (word.part == kZone && value != 0)) {
    if (value == 0 && word.word[0] == 'Z') return "Z";
    const int64_t minutes = std::abs(value) / 60;
    return (value < 0 ? "-" : "+") + widened(minutes / 60, 2) + (word.word.size() == 6 ? ":" : "") +
           widened(minutes % 60, 2);
  }
  if (word.names != nullptr) return std::string(split(word.names, ' ')[static_cast<size_t>(value)]);
  if (word.part != kFraction) return widened(value, word.word.size(), word.word[0] == '_' ? ' ' : '0');
  const std::string text = ("." + widened(value, 9)).substr(0, word.word.size());
  return word.word[1] == '9' ? text.substr(0, text.find_last_not_of(".0") + 1) : text;
}

std::string by_layout(std::string_view layout, const DateParts& parts) {
  std::string out;
  while (!layout.empty()) {
    const LayoutWord* word = layout_word(layout);
    out += word != nullptr ? word_text(*word, parts[word->part]) : std::string(1, layout[0]);
    layout.remove_prefix(word != nullptr ? word->word.size() : 1);
  }
  return out;
}

// Takes it from the text.
std::optional<int64_t> read_word(const LayoutWord& word, std::string_view& text) {
  auto take = [&](std::string_view part) { return text.starts_with(part) && (text.remove_prefix(part.size()), true); };
  auto figures = [&](size_t most) {
    const std::string_view part = text.substr(0, std::min(most, text.find_first_not_of("0123456789")));
    return take(part), std::string(part);
  };
  if (word.names != nullptr) {
    const auto names = split(word.names, ' ');
    const auto found = std::ranges::find_if(names, take);
    return found == names.end() ? std::nullopt : std::optional<int64_t>(found - names.begin());
  }
  if (word.part == kFraction) return take(".") ? parse_int((figures(9) + "000000000").substr(0, 9)) : 0;
  if (word.part != kOffset) return take(" "), parse_int(figures(word.part == kYear ? 4 : 2));
  if (take("Z")) return 0;
  const int sign = take("-") ? -60 : take("+") ? 60 : 0;
  const auto hours = parse_int(figures(2)), minutes = (take(":"), parse_int(figures(2)));
  return sign != 0 && hours && minutes ? std::optional(sign * (*hours * 60 + *minutes)) : std::nullopt;
}

std::optional<CivilTime> read_time(std::string_view layout, std::string_view text) {
  DateParts parts{1, 1, 1};
  while (!layout.empty()) {
    const LayoutWord* word = layout_word(layout);
    if (word == nullptr) {
      if (!text.starts_with(layout[0])) return std::nullopt;
      text.remove_prefix(1), layout.remove_prefix(1);
      continue;
    }
    const auto value = read_word(*word, text);
    if (!value) return std::nullopt;
    parts[word->part] = *value;
    if (word->part == kShortYear) parts[kYear] = *value + (*value < 69 ? 2000 : 1900);
    if (word->part == kHalfDayHour) parts[kHour] = *value;
    if (word->part == kHalfDay) parts[kHour] = parts[kHour] % 12 + 12 * *value;
    layout.remove_prefix(word->word.size());
  }
  return text.empty() ? parse_rfc3339_civil(by_layout("2006-01-02T15:04:05.999999999Z07:00", parts)) : std::nullopt;
}

CivilTime from_nanos(int64_t unix_seconds, int64_t nanos) {
  const int64_t rest = nanos % kBillion;
  return {std::clamp(unix_seconds + nanos / kBillion - (rest < 0), kYearOne, kLastSecond),
          static_cast<int32_t>(rest < 0 ? rest + kBillion : rest)};
}

// A time, or its seconds; anything else means now.
CivilTime time_in(const Call& c, const Value& value) {
  const Value* whole = value.is_map() ? value.find("Unix") : &value;
  if (whole == nullptr || whole->kind() != Value::Kind::kInt)
    return from_nanos(0, rendering(c).now().time_since_epoch().count());
  const Value* nanos = value.is_map() ? value.find("Nanosecond") : nullptr;
  return from_nanos(std::clamp(whole->integer(), kYearOne, kLastSecond), nanos != nullptr ? to_whole(*nanos) : 0);
}

seconds held_in_nanos(int64_t count) { return seconds(std::clamp(count, -9 * kBillion, 9 * kBillion)); }

Result<Value> date_text(const Call& c, std::string_view layout, const Value& when, const std::string& zone = "") {
  if (layout.size() > kLongestLayout) return chart_error("the layout is too long");
  c.heap.work(500);
  const CivilTime time = time_in(c, when);
  const auto found = is_time_zone(zone) ? TimeZone::find(zone) : std::nullopt;
  return result_of(by_layout(
      layout, date_parts(time, found ? found->offset_at(WallTime(held_in_nanos(time.unix_seconds))).count() : 0)));
}

int64_t seconds_between(const Call& c, const Value& from, const Value& to) {
  return time_in(c, to).unix_seconds - time_in(c, from).unix_seconds;
}

constexpr Function kTimeMethods[] = {
    {"Format", "s", GIVES(date_text(c, c.text(0), c.receiver))},
    {"Month", "", GIVES(date_text(c, "January", c.receiver))},
    {"Weekday", "", GIVES(date_text(c, "Monday", c.receiver))},
    {"UTC", "", GIVES(c.receiver)},
    {"Before", "m", GIVES(seconds_between(c, c.receiver, c[0]) > 0)},
    {"After", "m", GIVES(seconds_between(c, c.receiver, c[0]) < 0)},
};
constexpr NamedType kTimeType{.name = "time.Time", .is_struct = true, .method = [](std::string_view name) {
                                return find_function(kTimeMethods, name);
                              }};

Value time_value(Heap& heap, CivilTime time) {
  const DateParts parts = date_parts(time, 0);
  Value out = heap.map(&kTimeType);
  for (auto [name, part] : {std::pair("Year", kYear),
                            {"Day", kDay},
                            {"Hour", kHour},
                            {"Minute", kMinute},
                            {"Second", kSecond},
                            {"Nanosecond", kFraction}})
    out.set(name, Value::integer(parts[part]));
  out.set("Unix", Value::int64(time.unix_seconds));
  out.set("UnixMilli", Value::int64(time.unix_seconds * 1000 + time.nanos / 1'000'000));
  out.set("UnixNano", Value::int64(held_in_nanos(time.unix_seconds).count() * kBillion + time.nanos));
  out.set("String", Value::string(by_layout("2006-01-02 15:04:05.999999999 -0700 MST", parts)));
  out.set("", Value::string(by_layout("2006-01-02T15:04:05.999999999Z", parts)));
  return out;
}

Result<Value> parsed_date(const Call& c) {
  const auto time = c[0].size() > kLongestLayout ? std::nullopt : read_time(c.text(0), c.text(1));
  if (!time) return chart_error("parsing time " + in_quotes(c.text(1)) + " as " + in_quotes(c.text(0)));
  return time_value(c.heap, from_nanos(time->unix_seconds, time->nanos));
}

Result<Value> moved_date(const Call& c) {
  const int64_t by = TRY(parse_duration(c.text(0))).count();
  const CivilTime time = time_in(c, c[1]);
  return time_value(c.heap, from_nanos(time.unix_seconds + by / kBillion, time.nanos + by % kBillion));
}

std::string rough_duration(const Call& c) {
  const int64_t nanos = c[0].is_string() ? parse_duration(c.text(0)).value_or(0).count() : to_whole(c[0]);
  const int64_t count = std::abs(c[0].is_map() ? seconds_between(c, c[0], {}) : nanos / kBillion);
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
  const bool understood = c[0].is_string() || c[0].inner_type_name() == "int64";
  return result_of(format_duration(held_in_nanos(understood ? to_whole(c[0]) : 0)));
}

constexpr Function kTimeFunctions[] = {
    {"now", "", GIVES(time_value(c.heap, time_in(c, {})))},
    {"date", "sa", GIVES(date_text(c, c.text(0), c[1]))},
    {"dateInZone", "sas", GIVES(date_text(c, c.text(0), c[1], c.text(2)))},
    {"date_in_zone", "sas", GIVES(date_text(c, c.text(0), c[1], c.text(2)))},
    {"htmlDate", "a", GIVES(date_text(c, "2006-01-02", c[0]))},
    {"htmlDateInZone", "as", GIVES(date_text(c, "2006-01-02", c[0], c.text(1)))},
    {"unixEpoch", "m", GIVES(std::to_string(time_in(c, c[0]).unix_seconds))},
    {"toDate", "ss", GIVES(parsed_date(c).value_or(time_value(c.heap, {kYearOne, 0})))},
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
