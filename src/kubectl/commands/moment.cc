#include "kubectl/commands/moment.h"

#include <ctime>
#include <optional>

#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::kubectl {
namespace {

constexpr std::chrono::days kLongestAgo{36'500};

std::tm local_fields(WallTime time) {
  const auto unix_seconds = static_cast<std::time_t>(std::chrono::floor<seconds>(time).time_since_epoch().count());
  std::tm fields{};
  ::localtime_r(&unix_seconds, &fields);
  return fields;
}

// Go's durations, and days before them.
std::optional<std::chrono::nanoseconds> parse_time_ago(std::string_view text) {
  std::chrono::days days{0};
  if (const size_t unit = text.find('d'); unit != std::string_view::npos) {
    const int64_t count = parse_int(text.substr(0, unit)).value_or(-1);
    if (count < 0 || count > kLongestAgo.count()) return std::nullopt;
    days = std::chrono::days(count);
    text.remove_prefix(unit + 1);
    if (text.empty()) return days;
  }
  const auto rest = parse_duration(text);
  if (!rest || rest->count() < 0 || *rest > kLongestAgo) return std::nullopt;
  return days + *rest;
}

// "3:12" or "03:12:30", as the time since midnight.
std::optional<seconds> parse_time_of_day(std::string text) {
  if (text.find(':') == 1) text.insert(0, "0");
  if (text.size() == 5) text += ":00";
  const auto time = text.size() == 8 ? parse_rfc3339("1970-01-01T" + text + "Z") : std::nullopt;
  if (!time) return std::nullopt;
  return std::chrono::floor<seconds>(time->time_since_epoch());
}

WallTime local_time_on(std::tm day, int days_back, seconds time_of_day) {
  const auto count = static_cast<int>(time_of_day.count());
  day.tm_mday -= days_back;
  day.tm_hour = count / 3600;
  day.tm_min = count / 60 % 60;
  day.tm_sec = count % 60;
  day.tm_isdst = -1;
  return WallTime(seconds(std::mktime(&day)));
}

std::optional<int> parse_weekday(std::string_view word) {
  constexpr std::string_view kNames[] = {"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"};
  for (int day = 0; day < 7; ++day)
    if (word.size() >= 3 && kNames[day].starts_with(word)) return day;
  return std::nullopt;
}

std::optional<WallTime> parse_local_time(const std::string& text, WallTime now) {
  size_t separator = text.find(' ');
  if (text.size() > 10 && text[4] == '-' && text[10] == 't') separator = 10;
  const bool has_day = separator != std::string::npos;
  const std::string day = has_day ? text.substr(0, separator) : "";
  const auto time_of_day = parse_time_of_day(std::string(trim(has_day ? text.substr(separator + 1) : text)));
  if (!time_of_day) return std::nullopt;
  const std::tm today = local_fields(now);
  const auto latest = [&](int days_back, int period_days) {
    const WallTime time = local_time_on(today, days_back, *time_of_day);
    return time <= now ? time : local_time_on(today, days_back + period_days, *time_of_day);
  };
  if (!has_day) return latest(0, 1);
  if (day == "today" || day == "yesterday") return local_time_on(today, day == "today" ? 0 : 1, *time_of_day);
  if (const auto weekday = parse_weekday(day)) return latest((today.tm_wday - *weekday + 7) % 7, 7);
  const auto midnight =
      day.size() == 10 && day > "1970" && day < "2200" ? parse_rfc3339(day + "T00:00:00Z") : std::nullopt;
  if (!midnight) return std::nullopt;
  const std::chrono::year_month_day date(std::chrono::floor<std::chrono::days>(*midnight));
  std::tm fields{};
  fields.tm_year = static_cast<int>(date.year()) - 1900;
  fields.tm_mon = static_cast<int>(static_cast<unsigned>(date.month())) - 1;
  fields.tm_mday = static_cast<int>(static_cast<unsigned>(date.day()));
  return local_time_on(fields, 0, *time_of_day);
}

}  // namespace

Result<Moment> parse_moment(std::string_view text, WallTime now) {
  text = trim(text);
  if (const auto ago = parse_time_ago(text)) return Moment{now - *ago, format_duration(*ago)};
  auto time = parse_rfc3339(text);
  if (!time) time = parse_local_time(to_lower(text), now);
  if (time) return Moment{*time, format_rfc3339(*time, 6)};
  return Error(Reason::kUnknown, "cannot read the time \"" + std::string(text) +
                                     "\": use RFC 3339, a duration such as 2h or 3d, or a local time such as "
                                     "\"Tuesday 03:12\" or \"2026-03-01 03:12\"");
}

std::string format_local_time(WallTime time) {
  const std::tm fields = local_fields(time);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &fields)};
}

Flag at_flag() {
  return {"at", 0, FlagType::kString, "",
          "Show the state at a past time, from Skerry's flight recorder: RFC 3339, a duration such as 2h, or a local "
          "time such as \"Tuesday 03:12\"."};
}

}  // namespace skerry::kubectl
