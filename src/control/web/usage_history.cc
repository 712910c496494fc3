#include "control/web/usage_history.h"

#include <algorithm>
#include <cmath>

namespace skerry::web {

void UsageHistory::Series::add(Point point) {
  if (std::ssize(fine) > kHour / kPeriod) fine.erase(fine.begin());
  fine.push_back(point);
  if (coarse.empty() || seconds(point.time_s - coarse.back().time_s) >= kCoarsePeriod) {
    if (std::ssize(coarse) > kDay / kCoarsePeriod) coarse.erase(coarse.begin());
    coarse.push_back(point);
    in_last_coarse = 0;
  }
  Use& last = coarse.back().use;
  last.cores += (point.use.cores - last.cores) / static_cast<float>(++in_last_coarse);
  last.bytes = std::max(last.bytes, point.use.bytes);
}

void UsageHistory::add(seconds now, const std::map<Consumer, Use>& measured) {
  size_t wanted = series_.size();
  for (const auto& [who, use] : measured) wanted += !series_.contains(who);
  std::erase_if(series_, [&](const auto& entry) {
    const bool is_node = entry.first.first.empty();
    return now - seconds(entry.second.fine.back().time_s) > kDay ||
           (wanted > kMostSeries && !is_node && !measured.contains(entry.first));
  });
  for (const auto& [who, use] : measured)  // nodes come first
    if (series_.size() < kMostSeries || series_.contains(who))
      series_[who].add({static_cast<int32_t>(now.count()), use});
}

std::string UsageHistory::text(const Consumer& who, seconds now, seconds span) const {
  const bool coarse = span > kHour;
  std::string out = R"({"period":)" + std::to_string((coarse ? kCoarsePeriod : kPeriod).count()) + R"(,"points":[)";
  if (const auto found = series_.find(who); found != series_.end())
    for (const Point& point : coarse ? found->second.coarse : found->second.fine) {
      const seconds age = now - seconds(point.time_s);
      if (age > span) continue;
      out += (out.back() == '[' ? "[" : ",[") + std::to_string(age.count()) + "," +
             std::to_string(std::llround(point.use.cores * 1e6)) + "," +
             std::to_string(std::llround(point.use.bytes / 1024)) + "]";
    }
  return out + "]}";
}

}  // namespace skerry::web
