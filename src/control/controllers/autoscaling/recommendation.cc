#include "control/controllers/autoscaling/recommendation.h"

#include <algorithm>
#include <cmath>

#include "kube/api/pod.h"

namespace skerry::controllers {
namespace {

constexpr double kUsageStep = 1.05, kUsageMargin = 1.15, kLeastMillicores = 10, kLeastMebibytes = 16;
constexpr int64_t kPeakDays = 8, kRoundsToRecommend = 5;

Json requests_to_change(const Json& container, const Json& recommended, const std::set<std::string>& leave) {
  Json requests;
  for (const std::string resource : {"cpu", "memory"}) {
    const auto amount = [&](const char* of) {
      return api::Quantity::from_json(json::find(container, {"resources", of, resource}));
    };
    const api::Quantity request = amount("requests"), limit = amount("limits");
    api::Quantity wanted = api::Quantity::from_json(json::find(recommended, resource));
    if (request.is_zero() || request == limit || leave.contains(resource) || restarts_for_resize(container, resource))
      continue;
    const auto step = resource == "cpu" ? api::Quantity::milli(1) : api::Quantity::units(1 << 20);
    if (!limit.is_zero() && wanted >= limit) wanted = std::max(request, limit - step);
    if (wanted > api::Quantity() && wanted != request) requests[resource] = wanted.to_string();
  }
  return requests;
}

}  // namespace

bool restarts_for_resize(const Json& container, const std::string& resource) {
  return std::ranges::any_of(json::list_of(container, "resizePolicy"), [&](const Json& policy) {
    return json::str(policy, "resourceName") == resource && json::str(policy, "restartPolicy") == "RestartContainer";
  });
}

void UsageHistory::add(double millicores, double bytes, MonoTime now) {
  if (now > last_) {
    const double fading = std::exp2(-std::chrono::duration<double>(now - last_) / std::chrono::days(1));
    for (auto& [step, weight] : processor_) weight *= fading;
    last_ = now;
    ++rounds_;
  }
  processor_[static_cast<int>(std::ceil(std::log(std::max(millicores, 1.0)) / std::log(kUsageStep)))] += 1;
  const int64_t day = (now - begun_) / std::chrono::days(1);
  peaks_[day] = std::max(peaks_[day], bytes);
  peaks_.erase(peaks_.begin(), peaks_.upper_bound(day - kPeakDays));
}

Json UsageHistory::recommend(const Json& before) const {
  if (rounds_ < kRoundsToRecommend) return before;
  double all = 0, below = 0, millicores = 0, bytes = 0;
  for (const auto& [step, weight] : processor_) all += weight;
  for (auto it = processor_.begin(); it != processor_.end() && below < 0.9 * all; ++it)
    below += it->second, millicores = std::pow(kUsageStep, it->first);
  for (const auto& [day, peak] : peaks_) bytes = std::max(bytes, peak);

  const bool young = last_ - begun_ < std::chrono::days(1);
  const auto settle = [&](const char* resource, double used, double least, const char* unit) {
    const auto count = static_cast<int64_t>(std::ceil(std::max(used * kUsageMargin, least)));
    const auto fresh = api::Quantity::from_json(std::to_string(count) + unit),
               old = api::Quantity::from_json(json::find(before, resource));
    const bool stays =
        fresh.as_double() <= 1.1 * old.as_double() && (young || fresh.as_double() >= 0.9 * old.as_double());
    return (stays ? old : fresh).to_string();
  };
  return {{"cpu", settle("cpu", millicores, kLeastMillicores, "m")},
          {"memory", settle("memory", bytes / (1 << 20), kLeastMebibytes, "Mi")}};
}

Json resize_to_recommended(const Json& pod, const Json& recommended, const std::set<std::string>& leave) {
  Json patch;
  for (const std::string list : {"containers", "initContainers"})
    for (const Json& container : json::list_of(json::find(pod, "spec"), list)) {
      if (list == "initContainers" && !api::is_sidecar(container)) continue;
      const std::string name = json::str(container, "name");
      if (Json requests = requests_to_change(container, json::find(recommended, name), leave); !requests.is_null())
        patch["spec"][list].push_back({{"name", name}, {"resources", {{"requests", std::move(requests)}}}});
    }
  return patch;
}

}  // namespace skerry::controllers
