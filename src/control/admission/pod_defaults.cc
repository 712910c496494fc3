// Small plugins that complete pods and nodes: priority, tolerations, the first taint of a node.
#include <algorithm>

#include "control/admission/plugins.h"
#include "kube/api/schedulingv1.h"

namespace skerry::admission {
namespace {

class Priority final : public Plugin {
 public:
  explicit Priority(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "Priority"; }

  Status mutate(Attempt& a, Json& pod) override {
    if (!a.creates(api::kPods)) return {};
    Json& spec = pod["spec"];
    std::string name = json::str(spec, "priorityClassName");
    int64_t priority = 0;
    std::string preemption = "PreemptLowerPriority";
    if (!name.empty()) {
      auto object = reader_.find(api::kPriorityClasses, "", name);
      if (!object) return refuse(a, "no PriorityClass with name " + name + " was found");
      const Json value = object->json();
      priority = json::integer(value, "value");
      preemption = json::str(value, "preemptionPolicy", preemption);
    } else {
      for (const auto& object : reader_.list(api::kPriorityClasses, "")) {
        const api::schedulingv1::PriorityClass candidate(*object);
        if (!candidate.global_default() || (!name.empty() && candidate.value() > priority)) continue;
        name = object->meta().name;
        priority = candidate.value();
        preemption = candidate.preemption_policy(preemption);
      }
      if (!name.empty()) spec["priorityClassName"] = name;
    }
    if (spec.contains("priority") && json::integer(spec, "priority") != priority)
      return refuse(a, "the integer value of priority (" + std::to_string(json::integer(spec, "priority")) +
                           ") must not be provided in pod spec; priority admission controller computed " +
                           std::to_string(priority) + " from the given PriorityClass name");
    if (spec.contains("preemptionPolicy") && json::str(spec, "preemptionPolicy") != preemption)
      return refuse(a, "the string value of PreemptionPolicy (" + json::str(spec, "preemptionPolicy") +
                           ") must not be provided in pod spec; priority admission controller computed " + preemption +
                           " from the given PriorityClass name");
    spec["priority"] = priority;
    spec["preemptionPolicy"] = preemption;
    return {};
  }

  Status validate(Attempt& a) override {
    if (!a.is(api::kPriorityClasses) || !a.object || !json::boolean(*a.object, "globalDefault")) return {};
    if (a.existing && json::boolean(*a.existing, "globalDefault")) return {};
    for (const auto& other : reader_.list(api::kPriorityClasses, ""))
      if (other->meta().name != a.name() && json::boolean(other->json(), "globalDefault"))
        return refuse(
            a, "PriorityClass " + other->meta().name + " is already marked as default. Only one default can exist");
    return {};
  }

 private:
  Reader reader_;
};

class DefaultTolerations final : public Plugin {
 public:
  explicit DefaultTolerations(TolerationSeconds seconds) : seconds_(seconds) {}
  std::string_view name() const override { return "DefaultTolerationSeconds"; }

  Status mutate(Attempt& a, Json& pod) override {
    if (!a.is(api::kPods)) return {};
    Json& spec = pod["spec"];
    for (const auto& toleration : {std::pair("node.kubernetes.io/not-ready", seconds_.not_ready),
                                   std::pair("node.kubernetes.io/unreachable", seconds_.unreachable)}) {
      const char* key = toleration.first;
      const Json& list = json::array_or_empty(json::find(spec, "tolerations"));
      bool there = std::any_of(list.begin(), list.end(), [&](const Json& t) {
        std::string effect = json::str(t, "effect"), k = json::str(t, "key");
        return (k == key || k.empty()) && (effect == "NoExecute" || effect.empty());
      });
      if (there) continue;
      spec["tolerations"].push_back(json::object_of("key", key, "operator", "Exists", "effect", "NoExecute",
                                                    "tolerationSeconds", toleration.second));
    }
    return {};
  }

 private:
  TolerationSeconds seconds_;
};

class TaintNodes final : public Plugin {
 public:
  std::string_view name() const override { return "TaintNodesByCondition"; }

  Status mutate(Attempt& a, Json& node) override {
    if (!a.creates(api::kNodes)) return {};
    constexpr const char* key = "node.kubernetes.io/not-ready";
    Json& spec = node["spec"];
    for (const auto& t : json::array_or_empty(json::find(spec, "taints")))
      if (json::str(t, "key") == key && json::str(t, "effect") == "NoSchedule") return {};
    spec["taints"].push_back({{"key", key}, {"effect", "NoSchedule"}});
    return {};
  }
};

}  // namespace

std::unique_ptr<Plugin> make_priority(Reader reader) { return std::make_unique<Priority>(std::move(reader)); }
std::unique_ptr<Plugin> make_default_toleration_seconds(TolerationSeconds seconds) {
  return std::make_unique<DefaultTolerations>(seconds);
}
std::unique_ptr<Plugin> make_taint_nodes_by_condition() { return std::make_unique<TaintNodes>(); }

}  // namespace skerry::admission
