// Recommendation: what a container should request, from what it has used. Pure.
#pragma once

#include <map>
#include <set>
#include <string>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::controllers {

// The annotation with which a workload asks for recommendations: "recommend" or "resize".
inline constexpr char kRequestsMode[] = "skerry.io/requests";

// Of the containers of one name in all pods of a workload.
class UsageHistory {
 public:
  explicit UsageHistory(MonoTime now) : begun_(now), last_(now) {}
  // Those of one round have the same `now`.
  void add(double millicores, double bytes, MonoTime now);

  // {"cpu": "25m", "memory": "48Mi"}: what was enough nine times in ten, where a day ago counts half; the most of the
  // last eight days; both with 15 % on top. `before` stays until there were five rounds, where it is within a tenth,
  // and where it is more while this history is younger than a day: it may come from a longer one.
  Json recommend(const Json& before) const;

 private:
  MonoTime begun_, last_;
  int64_t rounds_ = 1;
  std::map<int, double> processor_;  // weights, by step of 5 %
  std::map<int64_t, double> peaks_;  // of memory, by day
};

// Whether the container's resizePolicy restarts it when that resource changes.
bool restarts_for_resize(const Json& container, const std::string& resource);

// The strategic patch for pods/resize that gives a pod the `recommended` requests (by container); null if there is
// nothing to do. Only requests that exist and stay below their limit change, so its class of service stays; none that
// would restart a container, and none of the resources in `leave`.
Json resize_to_recommended(const Json& pod, const Json& recommended, const std::set<std::string>& leave);

}  // namespace skerry::controllers
