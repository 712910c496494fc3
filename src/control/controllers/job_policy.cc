#include "control/controllers/job_policy.h"
#include "kube/api/pod_view.h"

#include <algorithm>

namespace skerry::controllers {
namespace {

bool has_exit_code(const Json& requirement, int64_t code) {
  const Json& values = json::array_or_empty(json::find(requirement, "values"));
  const bool listed = std::find(values.begin(), values.end(), code) != values.end();
  return listed == (json::str(requirement, "operator") == "In");
}

// The container that ended as the rule says, or an absent one.
api::corev1::ContainerStatus container_of(const api::corev1::Pod& pod, const Json& requirement) {
  const std::string wanted = json::str(requirement, "containerName");
  for (const auto& c : api::all_container_statuses(pod)) {
    const int64_t code = c.state().terminated().exit_code();
    if (code != 0 && (wanted.empty() || wanted == c.name()) && has_exit_code(requirement, code)) return c;
  }
  return {};
}

api::corev1::PodCondition condition_of(const api::corev1::Pod& pod, const Json& patterns) {
  for (const auto& c : pod.status().conditions())
    for (auto& pattern : patterns)
      if (c.type() == json::str(pattern, "type") && c.status() == json::str(pattern, "status")) return c;
  return {};
}

}  // namespace

FailureVerdict judge_failure(const Json& policy, const api::corev1::Pod& pod) {
  using Action = FailureVerdict::Action;
  const Json& rules = json::array_or_empty(json::find(policy, "rules"));
  const std::string name = pod.metadata().namespace_() + "/" + pod.metadata().name();
  for (size_t i = 0; i < rules.size(); ++i) {
    std::string what;
    if (const Json& codes = json::find(rules[i], "onExitCodes"); codes.is_object()) {
      const auto container = container_of(pod, codes);
      if (!container) continue;
      what = "Container " + container.name() + " for pod " + name + " failed with exit code " +
             std::to_string(container.state().terminated().exit_code());
    } else {
      const auto condition = condition_of(pod, json::array_or_empty(json::find(rules[i], "onPodConditions")));
      if (!condition) continue;
      what = "Pod " + name + " has condition " + condition.type();
    }
    const std::string action = json::str(rules[i], "action");
    if (action == "Ignore") return {Action::kIgnore};
    if (action == "FailIndex") return {Action::kFailIndex};
    if (action == "FailJob") return {Action::kFailJob, what + " matching FailJob rule at index " + std::to_string(i)};
    return {Action::kCount};
  }
  return {};
}

std::string success_by_policy(const Json& policy, const api::IndexSet& succeeded, int64_t completions) {
  if (succeeded.empty()) return "";
  const Json& rules = json::array_or_empty(json::find(policy, "rules"));
  for (size_t i = 0; i < rules.size(); ++i) {
    const Json& count = json::find(rules[i], "succeededCount");
    int64_t have = succeeded.size(), enough = completions + 1;
    if (const Json& indexes = json::find(rules[i], "succeededIndexes"); indexes.is_string()) {
      const auto wanted = api::IndexSet::read(indexes.get_ref<const std::string&>(), completions);
      if (wanted.empty()) continue;
      have = succeeded.common(wanted);
      enough = wanted.size();
    }
    if (count.is_number()) enough = std::min(enough, count.get<int64_t>());
    if (have >= enough) return "Matched rules at index " + std::to_string(i);
  }
  return "";
}

}  // namespace skerry::controllers
