// What a Job's policies say: what a pod's failure means (spec.podFailurePolicy), and whether the indexes that succeeded
// are enough (spec.successPolicy). Pure.
#pragma once

#include <cstdint>
#include <string>

#include "kube/api/corev1.h"
#include "kube/api/index_set.h"
#include "lib/json/json.h"

namespace skerry::controllers {

struct FailureVerdict {
  enum class Action : uint8_t { kCount, kIgnore, kFailIndex, kFailJob } action = Action::kCount;
  std::string message{};  // of kFailJob
  // Towards the limits of the Job and of its index.
  bool counts() const { return action != Action::kIgnore; }
};
// `pod` has failed. Without a policy, or a rule that matches, it counts.
FailureVerdict judge_failure(const Json& policy, const api::corev1::Pod& pod);

// Which rule says that the Job has succeeded; empty if none does.
std::string success_by_policy(const Json& policy, const api::IndexSet& succeeded, int64_t completions);

}  // namespace skerry::controllers
