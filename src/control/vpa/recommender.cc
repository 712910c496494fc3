#include "control/vpa/recommender.h"

#include <algorithm>
#include <cmath>

#include "kube/api/pod.h"
#include "kube/api/pod_resize.h"

namespace skerry::vpa {
namespace {

using api::Quantity;

// The bounds are this factor below and above the target.
constexpr double kBoundFactor = 1.15;
constexpr double kOomFactor = 1.2, kOomLeastBytes = 100 << 20;

std::string allowed_amount(const Quantity& amount, double factor, const ContainerPolicy& policy,
                           const std::string& resource) {
  const double value = std::min(amount.as_double() * factor, 1e15);
  Quantity result = resource == "cpu"
                        ? Quantity::milli(std::llround(value * 1000))
                        : Quantity::units(std::llround(value / (1 << 20)) << 20, Quantity::Format::kBinarySi);
  result = std::max(result, Quantity::from_json(json::find(policy.min_allowed, resource)));
  const Json& most = json::find(policy.max_allowed, resource);
  return (most.is_null() ? result : std::min(result, Quantity::from_json(most))).to_string();
}

}  // namespace

void Recommender::sample(const Pods& pods, const std::vector<api::ObjectPtr>& metrics, MonoTime now) {
  if (!pods.empty()) containers_.clear();
  for (const auto& [name, pod] : pods)
    for (const std::string_view list : api::kResizableLists)
      for (const Json& container : json::list_of(json::find(pod, "spec"), list))
        if (list == "containers" || api::is_sidecar(container)) containers_.insert(json::str(container, "name"));
  std::erase_if(histories_, [&](const auto& entry) { return !containers_.contains(entry.first); });

  for (const api::ObjectPtr& item : metrics) {
    if (!pods.contains(item->meta().name)) continue;
    const Json measured = item->json();
    for (const Json& container : json::list_of(measured, "containers")) {
      const auto used = [&](const char* resource) {
        return std::clamp(Quantity::from_json(json::find(container, {"usage", resource})).as_double(), 0.0, 1e15);
      };
      if (const std::string name = json::str(container, "name"); containers_.contains(name))
        histories_.try_emplace(name, now).first->second.add(used("cpu") * 1000, used("memory"), now);
    }
  }
  note_oom_kills(pods, now);
}

// A kill counts as usage above the request. As that is the request in effect, a capped container does not inflate it.
void Recommender::note_oom_kills(const Pods& pods, MonoTime now) {
  std::map<std::string, int64_t> restarts;
  for (const auto& [pod_name, pod] : pods)
    for (const char* list : api::kResizableLists)
      for (const Json& status : json::list_of(json::find(pod, "status"), api::statuses_of(list))) {
        const std::string name = json::str(status, "name"), key = json::str(pod, {"metadata", "uid"}) + "/" + name;
        const bool has_ended = json::find(status, {"state", "terminated"}).is_object();
        const bool is_down = has_ended || json::find(status, {"state", "waiting"}).is_object();
        const Json& end = json::find(status, {has_ended ? "state" : "lastState", "terminated"});
        const int64_t ends = restarts[key] =
            json::integer(status, "restartCount") + (is_down && end.is_object() ? 1 : 0);
        // Those that the first round finds may have been counted before a restart of the server.
        if (!restarts_ || ends <= (*restarts_)[key] || json::str(end, "reason") != "OOMKilled" ||
            !containers_.contains(name))
          continue;
        const Json& container = json::entry_with(json::find(pod, {"spec", list}), "name", name);
        const Json& resources = json::find(status.contains("resources") ? status : container, "resources");
        const double request = Quantity::from_json(json::find(resources, {"requests", "memory"})).as_double();
        histories_.try_emplace(name, now).first->second.add(
            0, std::min(std::max(request * kOomFactor, request + kOomLeastBytes), 1e15), now);
      }
  restarts_ = std::move(restarts);
}

Json Recommender::recommend(const Spec& spec, const Json& before) const {
  std::set<std::string> names = containers_;
  if (names.empty())
    for (const Json& entry : json::array_or_empty(before)) names.insert(json::str(entry, "containerName"));
  Json all = Json::array();
  for (const std::string& name : names) {
    Json uncapped = json::find(json::entry_with(before, "containerName", name), "uncappedTarget");
    if (const auto history = histories_.find(name); history != histories_.end())
      uncapped = history->second.recommend(uncapped);
    const ContainerPolicy& policy = spec.policy_of(name);
    Json entry;
    for (const std::string& resource : policy.resources) {
      const Quantity amount = Quantity::from_json(json::find(uncapped, resource));
      if (amount <= Quantity()) continue;
      entry["containerName"] = name;
      entry["uncappedTarget"][resource] = amount.to_string();
      entry["target"][resource] = allowed_amount(amount, 1, policy, resource);
      entry["lowerBound"][resource] = allowed_amount(amount, 1 / kBoundFactor, policy, resource);
      entry["upperBound"][resource] = allowed_amount(amount, kBoundFactor, policy, resource);
    }
    if (!entry.is_null()) all.push_back(std::move(entry));
  }
  return all;
}

bool adds_subject(const Json& before, const Json& after) {
  for (const Json& entry : json::array_or_empty(after)) {
    const std::string name = json::str(entry, "containerName");
    const Json& known = json::find(json::entry_with(before, "containerName", name), "target");
    for (const auto& resource : json::object_or_empty(json::find(entry, "target")).items())
      if (!known.contains(resource.key())) return true;
  }
  return false;
}

}  // namespace skerry::vpa
