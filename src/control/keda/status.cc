#include "control/keda/status.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "kube/api/pod.h"
#include "kube/api/scaled_object.h"
#include "lib/base/strings.h"

namespace skerry::keda {
namespace {

// An error of the network says after how many milliseconds it occurred, which differs in each poll.
std::string without_timing(std::string message) {
  constexpr std::string_view kAfter = " after ";
  if (const size_t found = message.find(kAfter); found != std::string::npos) {
    const size_t number = found + kAfter.size();
    message.erase(number, message.find_first_not_of("0123456789", number) - number);
  }
  return message;
}

}  // namespace

StatusBuilder::StatusBuilder(const Json& scaled_object)
    : status_(json::object_or_empty(json::find(scaled_object, "status"))) {}

// KEDA's conditions have no times.
bool StatusBuilder::set(std::string_view type, std::string_view status, std::string_view reason,
                        std::string_view message) {
  Json& conditions = status_["conditions"];
  const bool is_new = controllers::set_condition(conditions, type, status, reason, message, "");
  for (Json& condition : conditions) condition.erase("lastTransitionTime");
  return is_new;
}

bool StatusBuilder::set_target(const Json& target, const api::Gvr& gvr, int64_t replicas) {
  const std::string kind = json::str(target, "kind");
  status_["scaleTargetKind"] = gvr.api_version() + "." + kind;
  status_["scaleTargetGVKR"] =
      json::object_of("group", gvr.group, "version", gvr.version, "kind", kind, "resource", gvr.resource);
  return status_.emplace("originalReplicaCount", replicas).second;
}

bool StatusBuilder::set_refused(const std::string& why) {
  set("Active", "Unknown", "UnknownState", "The ScaledObject cannot be carried out");
  controllers::remove_condition(status_["conditions"], "HPAActive");
  controllers::remove_condition(status_["conditions"], "Fallback");
  return set("Ready", "False", api::scaled_object::kCheckFailed, why);
}

void StatusBuilder::set_left_to_keda() {
  for (const char* type : {"Ready", "Active"})
    set(type, "Unknown", "UnknownState", "KEDA's operator has not reported yet");
}

void StatusBuilder::set_paused(std::optional<int64_t> replicas) {
  set("Ready", "True", "ScaledObjectReady", "The ScaledObject is paused");
  set("Active", "Unknown", "UnknownState", "Triggers are not read during a pause");
  set("Paused", "True", "ScaledObjectPaused", "An annotation pauses scaling");
  controllers::remove_condition(status_["conditions"], "HPAActive");
  controllers::remove_condition(status_["conditions"], "Fallback");
  status_.erase("hpaName");
  status_.erase("health");
  if (replicas) status_["pausedReplicaCount"] = *replicas;
  else status_.erase("pausedReplicaCount");
}

void StatusBuilder::set_running(const Spec& spec, const Json& hpa) {
  std::vector<std::string> types;
  status_["externalMetricNames"] = status_["resourceMetricNames"] = Json::array();
  for (const Trigger& trigger : spec.triggers) {
    if (std::ranges::count(types, trigger.type) == 0) types.push_back(trigger.type);
    if (trigger.is_external()) status_["externalMetricNames"].push_back(trigger.metric_name);
    else status_["resourceMetricNames"].push_back(trigger.type);
  }
  status_["triggersTypes"] = join(types, ",");
  status_["hpaName"] = spec.hpa_name;
  status_.erase("pausedReplicaCount");
  if (spec.is_scale_in_paused || spec.is_scale_out_paused)
    set("Paused", "True", "ScaledObjectPaused", "An annotation pauses scaling in one direction");
  else set("Paused", "False", "ScaledObjectUnpaused", "Scaling is not paused");
  const Json& scaling = api::find_condition(hpa, "ScalingActive");
  set("HPAActive", json::str(scaling, "status", "Unknown"), json::str(scaling, "reason", "NotEvaluated"),
      json::str(scaling, "message", "The HPA has not read its metrics yet"));
}

std::string StatusBuilder::set_readings(const Spec& spec, const std::map<size_t, Reading>& readings) {
  // The count stops where it has no further effect, so that a lasting failure causes no further writes.
  const int64_t most_failures = spec.fallback ? spec.fallback->failure_threshold + 1 : 1;
  std::string failure;
  size_t failing = 0;
  bool falls_back = false;
  Json& health = status_["health"] = Json::object();
  for (const auto& [index, reading] : readings) {
    health[spec.triggers.at(index).metric_name] =
        json::object_of("numberOfFailures", std::min(reading.failures, most_failures), "status",
                        reading.failures > 0 ? "Failing" : "Happy");
    falls_back |= reading.falls_back;
    if (reading.failures > 0 && ++failing == 1)
      failure = "spec.triggers[" + std::to_string(index) + "]: " + reading.failure;
  }
  if (falls_back) set("Fallback", "True", "FallbackExists", "A failing trigger uses spec.fallback");
  else set("Fallback", "False", "NoFallbackFound", "No trigger uses spec.fallback");
  if (failing == 0) {
    set("Ready", "True", "ScaledObjectReady", "All triggers can be read");
    return "";
  }
  const bool all_fail = failing == spec.triggers.size();
  const char* reason = all_fail ? "TriggerError" : "PartialTriggerError";
  const Json ready = api::find_condition(json::object_of("status", status_), "Ready");
  if (json::str(ready, "reason") == reason && without_timing(json::str(ready, "message")) == without_timing(failure))
    return "";
  set("Ready", all_fail ? "False" : "Unknown", reason, failure);
  return failure;
}

void StatusBuilder::set_activity(const Activity& activity, bool is_above_idle, const std::string& now) {
  const bool was_active = api::condition_is_true(json::object_of("status", status_), "Active");
  if (was_active != activity.is_active) status_["lastActiveTime"] = now;
  if (activity.is_active) set("Active", "True", "ScalerActive", "A trigger is active");
  else if (activity.is_unknown) set("Active", "Unknown", "UnknownState", "A trigger cannot be read");
  else if (is_above_idle && !activity.has_cooled_down)
    set("Active", "False", "ScalerCooldown", "No trigger is active, and the cooldown has not ended");
  else set("Active", "False", "ScalerNotActive", "No trigger is active");
}

}  // namespace skerry::keda
