#include "node/sync/uplink/terms.h"

#include <algorithm>

#include "kube/api/heartbeat.h"
#include "lib/base/strings.h"

namespace skerry::agent {
namespace {

constexpr uint64_t kBytesOfBeat = 300;  // over IPv6
constexpr uint64_t kLeastInADay = 100'000;

uint64_t most_days(ByteBudget::Per per) {
  return per == ByteBudget::Per::kDay ? 1 : per == ByteBudget::Per::kWeek ? 7 : 31;
}

}  // namespace

Result<ByteBudget> ByteBudget::parse(std::string_view text) {
  constexpr std::pair<std::string_view, uint64_t> kUnits[] = {
      {"kB", 1000}, {"MB", 1'000'000}, {"GB", 1'000'000'000}, {"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}};
  constexpr std::pair<std::string_view, Per> kPeriods[] = {
      {"day", Per::kDay}, {"week", Per::kWeek}, {"month", Per::kMonth}};
  const auto parts = split(text, '/');
  const size_t digits = std::min(parts[0].find_first_not_of("0123456789"), parts[0].size());
  const auto number = digits <= 6 ? parse_int(parts[0].substr(0, digits)) : std::nullopt;
  for (const auto& [unit, bytes] : kUnits)
    for (const auto& [period, per] : kPeriods) {
      if (!number || parts.size() != 2 || parts[0].substr(digits) != unit || parts[1] != period) continue;
      const ByteBudget budget{static_cast<uint64_t>(*number) * bytes, per, std::string(text)};
      if (budget.bytes < kLeastInADay * most_days(per))
        return Error(Reason::kBadRequest, in_quotes(text) + " is less than an idle node needs: 100kB for each day");
      return budget;
    }
  return Error(Reason::kBadRequest,
               in_quotes(text) +
                   " is not a budget such as 10MB/month: use whole kB, MB, GB, KiB, MiB or GiB per day, week or month");
}

std::chrono::sys_days ByteBudget::begin(WallTime now) const {
  using namespace std::chrono;
  const sys_days today = floor<days>(now);
  if (per == Per::kDay) return today;
  if (per == Per::kWeek) return today - (weekday(today) - Monday);
  return today - (year_month_day(today).day() - day(1));
}

std::chrono::sys_days ByteBudget::end(std::chrono::sys_days from) const {
  return begin(from + std::chrono::days(most_days(per)));
}

milliseconds ByteBudget::beat_every() const {
  const milliseconds every = seconds(most_days(per) * 86400 * 2 * kBytesOfBeat / bytes + 1);
  return every <= api::kUsualBeat ? milliseconds(0) : std::min(every, api::kSlowestBeat);
}

Result<CheapHours> CheapHours::parse(std::string_view text) {
  CheapHours hours;
  hours.text = text = trim(text);
  if (text.starts_with("TZ=")) {
    const std::string name(text.substr(3, text.find(' ') - 3));
    const auto zone = TimeZone::find(name);
    if (!zone) return Error(Reason::kBadRequest, "unknown time zone " + in_quotes(name));
    hours.zone = *zone;
    text.remove_prefix(3 + name.size());
  }
  for (std::string_view one : split(text, ';')) {
    one = trim(one);
    const auto schedule = api::CronSchedule::parse(one);
    if (!schedule || one.starts_with('@') || !schedule->next(WallTime(), hours.zone))
      return Error(Reason::kBadRequest, in_quotes(one) + " is not a cron expression such as \"* 1-5 * * *\"" +
                                            (schedule ? "" : ": " + schedule.error().message));
    hours.schedules.push_back(*schedule);
  }
  return hours;
}

std::optional<WallTime> CheapHours::next(WallTime now) const {
  const WallTime minute = std::chrono::floor<std::chrono::minutes>(now);
  WallTime first = WallTime::max();
  for (const api::CronSchedule& schedule : schedules)
    first = std::min(first, schedule.next(minute - seconds(1), zone).value_or(first));
  return first <= minute ? std::nullopt : std::optional(first);
}

UplinkUse in_period(const ByteBudget& budget, UplinkUse use, WallTime now) {
  const auto begin = budget.begin(now);
  const bool over = begin > use.period || use.ran >= std::chrono::days(most_days(budget.per));
  return over ? UplinkUse{.period = begin} : use;
}

}  // namespace skerry::agent
