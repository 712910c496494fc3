#include "control/controllers/autoscaling/pace.h"

#include <algorithm>

namespace skerry::controllers {
namespace {

using PaceWhy = ScalingStep::Why;
constexpr PaceWhy kReadyForNewScale{"ReadyForNewScale", "recommended size matches current size"};
constexpr PaceWhy kScaleUpStabilized{
    "ScaleUpStabilized",
    "recent recommendations were lower than current one, applying the lowest recent recommendation"};
constexpr PaceWhy kScaleDownStabilized{
    "ScaleDownStabilized",
    "recent recommendations were higher than current one, applying the highest recent recommendation"};
constexpr PaceWhy kDesiredWithinRange{"DesiredWithinRange", "the desired count is within the acceptable range"};
constexpr PaceWhy kScaleUpLimit{"ScaleUpLimit",
                                "the desired replica count is increasing faster than the maximum scale rate"};
constexpr PaceWhy kScaleDownLimit{"ScaleDownLimit",
                                  "the desired replica count is decreasing faster than the maximum scale rate"};
constexpr PaceWhy kTooManyReplicas{"TooManyReplicas",
                                   "the desired replica count is more than the maximum replica count"};
constexpr PaceWhy kTooFewReplicas{"TooFewReplicas", "the desired replica count is less than the minimum replica count"};

constexpr seconds kLongestPolicyPeriod{1800};

}  // namespace

int64_t ScalingPace::stabilize(const Json& behavior, int64_t current, int64_t wanted, MonoTime now) {
  const seconds up(json::integer(behavior, {"scaleUp", "stabilizationWindowSeconds"}, 0));
  const seconds down(json::integer(behavior, {"scaleDown", "stabilizationWindowSeconds"}, 300));
  if (wishes_.empty()) wishes_.push_back({now, current});
  std::erase_if(wishes_,
                [&](const Noted& wish) { return now - wish.at >= std::max(up, down) || wish.replicas == wanted; });
  int64_t lowest = wanted, highest = wanted;
  for (const Noted& wish : wishes_) {
    if (now - wish.at < up) lowest = std::min(lowest, wish.replicas);
    if (now - wish.at < down) highest = std::max(highest, wish.replicas);
  }
  wishes_.push_back({now, wanted});
  return behavior.is_null() ? highest : std::clamp(current, lowest, highest);
}

int64_t ScalingPace::reach(const Json& rules, int direction, int64_t current, MonoTime now) const {
  if (rules.is_null()) return direction > 0 ? std::max(current, 4 - current) : current;
  std::vector<int64_t> reaches;
  for (const Json& policy : json::list_of(rules, "policies")) {
    int64_t changed = 0;
    for (const Noted& change : changes_)
      if (now - change.at < seconds(json::integer(policy, "periodSeconds"))) changed += change.replicas;
    int64_t allowed = json::integer(policy, "value");
    // No percentage of nothing would ever leave zero.
    if (json::str(policy, "type") == "Percent")
      allowed = (std::clamp<int64_t>(current - changed, 1, INT32_MAX) * allowed + 99) / 100;
    reaches.push_back(std::max<int64_t>(0, allowed - direction * changed));
  }
  const std::string select = json::str(rules, "selectPolicy");
  if (reaches.empty() || select == "Disabled") return 0;
  return select == "Min" ? std::ranges::min(reaches) : std::ranges::max(reaches);
}

ScalingStep ScalingPace::step(const Json& spec, int64_t current, int64_t wanted, MonoTime now) {
  std::erase_if(changes_, [&](const Noted& change) { return now - change.at > kLongestPolicyPeriod; });
  const Json& behavior = json::find(spec, "behavior");
  const int64_t stable = stabilize(behavior, current, wanted, now);
  const PaceWhy why = stable == wanted  ? kReadyForNewScale
                      : stable < wanted ? kScaleUpStabilized
                                        : kScaleDownStabilized;
  const int64_t least = json::integer(spec, "minReplicas", 1), most = json::integer(spec, "maxReplicas");
  const int64_t top = std::min(most, current + reach(json::find(behavior, "scaleUp"), 1, current, now));
  const int64_t bottom = std::max(least, current - reach(json::find(behavior, "scaleDown"), -1, current, now));
  if (stable > top) return {top, why, top == most ? kTooManyReplicas : kScaleUpLimit, true};
  if (stable < bottom) return {bottom, why, bottom == least ? kTooFewReplicas : kScaleDownLimit, true};
  return {stable, why, kDesiredWithinRange, false};
}

}  // namespace skerry::controllers
