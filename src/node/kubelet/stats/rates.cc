#include "node/kubelet/stats/rates.h"

namespace skerry::agent {

std::optional<Rate> Rates::note(const std::string& counter, double value, MonoTime now) {
  const auto too_old = [&](const Point& point) { return now - point.at > kLongest; };
  if (now - swept_ > kUsual) {
    std::erase_if(points_, [&](auto& entry) { return too_old(entry.second.back()); });
    swept_ = now;
  }
  if (points_.size() >= kMostCounters && !points_.contains(counter)) return std::nullopt;
  std::vector<Point>& points = points_[counter];
  if (!points.empty() && value < points.back().value) points.clear();
  std::erase_if(points, too_old);
  while (points.size() > 1 && now - points[1].at >= kUsual) points.erase(points.begin());
  if (points.empty() || now - points.back().at >= kUsual / 5) points.push_back({now, value});

  const auto window = now - points.front().at;
  if (window < kShortest) return std::nullopt;
  return Rate{(value - points.front().value) / std::chrono::duration<double>(window).count(),
              std::chrono::duration_cast<milliseconds>(window)};
}

}  // namespace skerry::agent
