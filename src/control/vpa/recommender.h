// Recommender: the recommendation of one VerticalPodAutoscaler, from the usage of its pods. Pure.
#pragma once

#include <map>
#include <vector>

#include "control/controllers/autoscaling/recommendation.h"
#include "control/vpa/spec.h"

namespace skerry::vpa {

using Pods = std::map<std::string, Json>;  // by name

class Recommender {
 public:
  // One round. `metrics` are PodMetrics, and may include other pods.
  void sample(const Pods& pods, const std::vector<api::ObjectPtr>& metrics, MonoTime now);

  // status.recommendation.containerRecommendations. `before` is the previous list, whose values stay while the history
  // is too short to change them.
  Json recommend(const Spec& spec, const Json& before) const;

 private:
  void note_oom_kills(const Pods& pods, MonoTime now);

  std::map<std::string, controllers::UsageHistory> histories_;  // by container
  std::set<std::string> containers_;                            // of the last round that had pods
  std::optional<std::map<std::string, int64_t>> restarts_;      // by pod UID and container; none before the first round
};

// Whether `after` has a container or a resource that `before` lacks.
bool adds_subject(const Json& before, const Json& after);

}  // namespace skerry::vpa
