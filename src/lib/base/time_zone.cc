#include "lib/base/time_zone.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "lib/base/strings.h"
#include "lib/base/time_zone_table.h"

namespace skerry {
namespace {

constexpr const char* kFiles = "/usr/share/zoneinfo/";

// What is left to be read of a rule. Each function takes what it reads, or says that it cannot.
struct RuleText {
  std::string_view left;

  bool take(char c) {
    if (!left.starts_with(c)) return false;
    left.remove_prefix(1);
    return true;
  }
  bool take_name() {
    const bool quoted = take('<');
    const auto is_of_name = [&](char c) {
      return quoted ? c != '>' : (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    };
    const auto end = std::find_if_not(left.begin(), left.end(), is_of_name);
    const auto length = static_cast<size_t>(end - left.begin());
    left.remove_prefix(length);
    return length > 0 && (!quoted || take('>'));
  }
  std::optional<int> take_number() {
    const auto end = std::find_if_not(left.begin(), left.end(), [](char c) { return c >= '0' && c <= '9'; });
    const auto length = static_cast<size_t>(end - left.begin());
    const auto number = length > 4 ? std::nullopt : parse_int(left.substr(0, length));
    if (!number) return std::nullopt;
    left.remove_prefix(length);
    return static_cast<int>(*number);
  }
  // "[-]h[:mm[:ss]]" in seconds.
  std::optional<int32_t> take_time() {
    const int sign = take('-') ? -1 : 1;
    (void)take('+');
    int32_t sum = 0;
    for (int32_t unit = 3600; unit > 0; unit /= 60) {
      const auto number = take_number();
      if (!number) return std::nullopt;
      sum += *number * unit;
      if (!take(':')) break;
    }
    return sign * sum;
  }
};

uint64_t read_number(std::string_view bytes, size_t at, size_t size) {
  uint64_t n = 0;
  for (size_t i = 0; i < size; ++i) n = n << 8 | static_cast<uint8_t>(bytes[at + i]);
  return n;
}

std::string_view rule_of(std::string_view name) {
  const auto* end = kTimeZones + kTimeZoneCount;
  const auto* found = std::lower_bound(kTimeZones, end, name, [](auto& z, auto n) { return z.name < n; });
  return found != end && found->name == name ? found->rule : std::string_view();
}

}  // namespace

bool is_time_zone(std::string_view name) { return !rule_of(name).empty(); }

std::optional<TimeZone> TimeZone::find(const std::string& name) {
  if (!is_time_zone(name)) return std::nullopt;  // so it is no path either
  std::ifstream file(kFiles + name, std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(file), {}};
  auto zone = from_file(bytes);
  return zone ? zone : from_rule(rule_of(name));
}

std::optional<TimeZone> TimeZone::from_name_or_rule(const std::string& text) {
  if (text.empty()) return TimeZone();
  return is_time_zone(text) ? find(text) : from_rule(text);
}

std::string host_time_zone() {
  const char* variable = std::getenv("TZ");
  std::string given = variable == nullptr ? "/etc/localtime" : variable;
  if (given.starts_with(':')) given.erase(0, 1);
  if (!given.starts_with('/')) return TimeZone::from_name_or_rule(given) ? given : "";
  std::ifstream file(given, std::ios::binary);
  std::string rule;
  for (std::string line; std::getline(file, line);) rule = line;
  if (rule == "UTC0" || !TimeZone::from_rule(rule)) return "";
  std::error_code ignored;
  const std::string target = std::filesystem::canonical(given, ignored);
  const std::string name = target.starts_with(kFiles) ? target.substr(std::string_view(kFiles).size()) : "";
  return rule_of(name) == rule ? name : rule;  // In a container, another zone may be mounted over that file.
}

std::optional<TimeZone> TimeZone::from_rule(std::string_view text) {
  auto rule = parse_rule(text);
  if (!rule) return std::nullopt;
  TimeZone zone;
  zone.rule_ = *rule;
  return zone;
}

std::optional<TimeZone::Rule> TimeZone::parse_rule(std::string_view text) {
  RuleText rest{text};
  Rule rule;
  if (!rest.take_name()) return std::nullopt;
  const auto standard = rest.take_time();
  if (!standard) return std::nullopt;
  rule.standard = -*standard;  // POSIX counts westwards
  if (rest.left.empty()) return rule;
  if (!rest.take_name()) return std::nullopt;
  rule.summer = rule.standard + 3600;
  if (!rest.left.starts_with(',')) {
    const auto summer = rest.take_time();
    if (!summer) return std::nullopt;
    rule.summer = -*summer;
  }
  Change changes[2];
  for (Change& change : changes) {
    if (!rest.take(',') || !rest.take('M')) return std::nullopt;
    for (unsigned* part : {&change.month, &change.week, &change.weekday}) {
      const auto number = rest.take_number();
      if (!number || (part != &change.weekday && !rest.take('.'))) return std::nullopt;
      *part = static_cast<unsigned>(*number);
    }
    const auto at = rest.take('/') ? rest.take_time() : 2 * 3600;
    if (!at || change.month < 1 || change.month > 12 || change.week < 1 || change.week > 5 || change.weekday > 6)
      return std::nullopt;
    change.at = *at;
  }
  if (!rest.left.empty()) return std::nullopt;
  rule.changes = {changes[0], changes[1]};
  return rule;
}

std::optional<TimeZone> TimeZone::from_file(std::string_view bytes) {
  constexpr size_t kHeader = 44;
  size_t at = 0;  // of the header that counts
  size_t times = 0, types = 0, rest = 0;
  for (size_t width : {4, 8}) {  // the first part, for old programs, is passed over
    if (bytes.size() < at + kHeader || bytes.substr(at, 4) != "TZif" || bytes[at + 4] < '2') return std::nullopt;
    const auto count = [&](size_t i) { return static_cast<size_t>(read_number(bytes, at + 20 + 4 * i, 4)); };
    times = count(3);
    types = count(4);
    rest = count(5) + count(2) * (width + 4) + count(1) + count(0);
    if (times > bytes.size() || types > 256 || rest > bytes.size()) return std::nullopt;
    if (width == 4) at += kHeader + times * 5 + types * 6 + rest;
  }
  at += kHeader;
  const size_t kinds = at + times * 8, offsets = kinds + times, end = offsets + types * 6 + rest;
  if (types == 0 || end + 2 > bytes.size() || bytes[end] != '\n' || bytes.back() != '\n') return std::nullopt;
  auto rule = parse_rule(bytes.substr(end + 1, bytes.size() - end - 2));
  if (!rule) return std::nullopt;
  TimeZone zone;
  zone.rule_ = *rule;
  const auto offset_of = [&](size_t type) { return static_cast<int32_t>(read_number(bytes, offsets + type * 6, 4)); };
  zone.past_.emplace_back(INT64_MIN, offset_of(0));
  for (size_t i = 0; i < times; ++i) {
    const auto type = static_cast<uint8_t>(bytes[kinds + i]);
    if (type >= types) return std::nullopt;
    zone.past_.emplace_back(static_cast<int64_t>(read_number(bytes, at + i * 8, 8)), offset_of(type));
  }
  return zone;
}

int64_t TimeZone::time_of(int year, const Change& change, int32_t offset) {
  using namespace std::chrono;
  const auto month = std::chrono::year(year) / std::chrono::month(change.month);
  const weekday day(change.weekday);
  const sys_days date = change.week == 5 ? sys_days(month / day[last]) : sys_days(month / day[change.week]);
  return duration_cast<seconds>(date.time_since_epoch()).count() + change.at - offset;
}

seconds TimeZone::offset_at(WallTime time) const {
  const int64_t now = std::chrono::floor<seconds>(time).time_since_epoch().count();
  if (past_.size() > 1 && now < past_.back().first) {
    const auto next = std::upper_bound(past_.begin(), past_.end(), now, [](auto t, auto& p) { return t < p.first; });
    return seconds(std::prev(next)->second);
  }
  if (!rule_.changes) return seconds(rule_.standard);
  const auto day = std::chrono::floor<std::chrono::days>(time + seconds(rule_.standard));
  const int year = static_cast<int>(std::chrono::year_month_day(day).year());
  const int64_t summer = time_of(year, rule_.changes->first, rule_.standard);
  const int64_t winter = time_of(year, rule_.changes->second, rule_.summer);
  // In the south the year begins in summer.
  const bool is_summer = summer < winter ? summer <= now && now < winter : summer <= now || now < winter;
  return seconds(is_summer ? rule_.summer : rule_.standard);
}

}  // namespace skerry
