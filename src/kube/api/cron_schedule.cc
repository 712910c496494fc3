#include "kube/api/cron_schedule.h"

#include <algorithm>
#include <span>
#include <string>

#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr auto kLongestSearch = std::chrono::days(5 * 366);

constexpr std::string_view kMonths[] = {"jan", "feb", "mar", "apr", "may", "jun",
                                        "jul", "aug", "sep", "oct", "nov", "dec"};
constexpr std::string_view kWeekdays[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat"};

Error wrong_schedule(std::string message) { return {Reason::kInvalid, std::move(message)}; }

Result<unsigned> parse_number(std::string_view text) {
  const auto number = parse_int(text);
  if (!number)
    return wrong_schedule("failed to parse int from " + std::string(text) + ": strconv.Atoi: parsing \"" +
                          std::string(text) + "\": invalid syntax");
  if (*number < 0)
    return wrong_schedule("negative number (" + std::to_string(*number) + ") not allowed: " + std::string(text));
  return static_cast<unsigned>(std::min<int64_t>(*number, 1 << 30));
}

}  // namespace

struct CronSchedule::Range {
  unsigned first, last;
  std::span<const std::string_view> names;  // of its values, from `first` on

  Result<unsigned> parse(std::string_view text) const {
    const auto name = std::find(names.begin(), names.end(), to_lower(text));
    if (name != names.end()) return first + static_cast<unsigned>(name - names.begin());
    return parse_number(text);
  }
};

Result<CronSchedule::Field> CronSchedule::parse_field(std::string_view text, const Range& range) {
  Field field;
  for (auto part : split(text, ',')) {
    if (part.empty()) continue;
    const std::string where = ": " + std::string(part);
    const auto steps = split(part, '/');
    const auto ends = split(steps[0], '-');
    unsigned first = range.first, last = range.last, step = 1;
    const bool any = ends[0] == "*" || ends[0] == "?";
    if (!any) {
      first = last = TRY(range.parse(ends[0]));
      if (ends.size() > 2) return wrong_schedule("too many hyphens" + where);
      if (ends.size() == 2) last = TRY(range.parse(ends[1]));
    }
    if (steps.size() > 2) return wrong_schedule("too many slashes" + where);
    if (steps.size() == 2) {
      step = TRY(parse_number(steps[1]));
      if (ends.size() == 1) last = range.last;  // "5/15": from 5 on
    }
    const auto shown = [](unsigned n) { return "(" + std::to_string(n) + ")"; };
    if (first < range.first)
      return wrong_schedule("beginning of range " + shown(first) + " below minimum " + shown(range.first) + where);
    if (last > range.last)
      return wrong_schedule("end of range " + shown(last) + " above maximum " + shown(range.last) + where);
    if (first > last)
      return wrong_schedule("beginning of range " + shown(first) + " beyond end of range " + shown(last) + where);
    if (step == 0) return wrong_schedule("step of range should be a positive number" + where);
    for (unsigned value = first; value <= last; value += step) field.values |= uint64_t{1} << value;
    field.any = field.any || (any && step == 1);
  }
  return field;
}

Result<CronSchedule> CronSchedule::parse_word(std::string_view text) {
  constexpr std::pair<std::string_view, std::string_view> kWords[] = {
      {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"}, {"@weekly", "0 0 * * 0"},
      {"@daily", "0 0 * * *"},  {"@midnight", "0 0 * * *"}, {"@hourly", "0 * * * *"}};
  for (auto& [word, meaning] : kWords)
    if (text == word) return parse(meaning);
  constexpr std::string_view kEvery = "@every ";
  if (!text.starts_with(kEvery)) return wrong_schedule("unrecognized descriptor: " + std::string(text));
  const std::string_view time = text.substr(kEvery.size());
  const auto every = parse_exact_duration(time);
  if (!every) return wrong_schedule("failed to parse duration " + std::string(text) + ": " + every.error().message);
  CronSchedule schedule;
  schedule.every_ = std::max(std::chrono::floor<seconds>(*every), seconds(1));
  return schedule;
}

Result<CronSchedule> CronSchedule::parse(std::string_view text) {
  if (text.empty()) return wrong_schedule("empty spec string");
  if (text[0] == '@') return parse_word(text);
  std::vector<std::string_view> fields;
  std::string spaced(text);
  std::replace_if(
      spaced.begin(), spaced.end(), [](char c) { return c == '\t' || c == '\n' || c == '\r'; }, ' ');
  for (auto field : split(spaced, ' '))
    if (!field.empty()) fields.push_back(field);
  if (fields.size() != 5)
    return wrong_schedule("expected exactly 5 fields, found " + std::to_string(fields.size()) + ": [" +
                          join(std::vector<std::string>(fields.begin(), fields.end()), " ") + "]");
  CronSchedule schedule;
  schedule.minute_ = TRY(parse_field(fields[0], {0, 59, {}}));
  schedule.hour_ = TRY(parse_field(fields[1], {0, 23, {}}));
  schedule.day_ = TRY(parse_field(fields[2], {1, 31, {}}));
  schedule.month_ = TRY(parse_field(fields[3], {1, 12, kMonths}));
  schedule.weekday_ = TRY(parse_field(fields[4], {0, 6, kWeekdays}));
  return schedule;
}

bool CronSchedule::has_day(std::chrono::year_month_day day) const {
  if (!month_.has(static_cast<unsigned>(day.month()))) return false;
  const bool by_date = day_.has(static_cast<unsigned>(day.day()));
  const bool by_weekday = weekday_.has(std::chrono::weekday(std::chrono::sys_days(day)).c_encoding());
  return day_.any || weekday_.any ? by_date && by_weekday : by_date || by_weekday;
}

std::optional<WallTime> CronSchedule::next(WallTime after, const TimeZone& zone) const {
  using namespace std::chrono;
  if (after > WallTime::max() - (every_.count() > 0 ? every_ : 2 * kLongestSearch)) return std::nullopt;
  if (every_.count() > 0) return floor<seconds>(after) + every_;
  const WallTime end = after + kLongestSearch;
  WallTime t = floor<minutes>(after) + minutes(1);
  while (t < end) {
    const WallTime local = t + zone.offset_at(t);
    const auto day = floor<days>(local);
    const auto of_day = floor<minutes>(local - day);
    if (!has_day(year_month_day(day))) {
      // To the next midnight. Where clocks change on the way, that is an hour too late, or too early: then we go on.
      t += days(1) - of_day;
      const WallTime there = t + zone.offset_at(t);
      const auto late = there - floor<days>(there);
      const WallTime midnight = t - late;
      if (late < hours(12) && floor<days>(midnight + zone.offset_at(midnight)) == floor<days>(there)) t = midnight;
    } else if (!hour_.has(static_cast<unsigned>(floor<hours>(of_day).count()))) {
      t += hours(1) - of_day % hours(1);
    } else if (!minute_.has(static_cast<unsigned>((of_day % hours(1)).count()))) {
      t += minutes(1);
    } else {
      return t;
    }
  }
  return std::nullopt;
}

std::optional<WallTime> CronSchedule::last(WallTime after, WallTime until, const TimeZone& zone) const {
  using namespace std::chrono;
  after = std::max(after, WallTime());  // or the time between the two may be more than a duration holds
  if (after >= until) return std::nullopt;
  if (every_.count() > 0) {
    const WallTime first = floor<seconds>(after);
    const auto rounds = (until - first) / every_;
    return rounds > 0 ? std::optional(first + rounds * every_) : std::nullopt;
  }
  // Backwards by steps that double, until there is one.
  for (minutes back(1);; back *= 2) {
    const WallTime from = std::max(after, until - back);
    std::optional<WallTime> found;
    for (auto t = next(from, zone); t && *t <= until; t = next(*t, zone)) found = t;
    if (found || from == after) return found;
  }
}

}  // namespace skerry::api
