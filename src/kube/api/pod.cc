#include "kube/api/pod.h"

#include <algorithm>

#include "kube/api/catalog.h"
#include "kube/api/selector.h"
#include "lib/base/clock.h"

namespace skerry::api {
namespace {

void add(ResourceAmounts& to, const ResourceAmounts& from) {
  for (const auto& [name, amount] : from) to[name] += amount;
}

void raise(ResourceAmounts& to, const ResourceAmounts& from) {
  for (const auto& [name, amount] : from) {
    auto [it, fresh] = to.emplace(name, amount);
    if (!fresh && it->second < amount) it->second = amount;
  }
}

// `which`: "requests" or "limits"; of requests those that only limits give are taken from there.
ResourceAmounts container_amounts(const Json& container, std::string_view which) {
  ResourceAmounts amounts = amounts_from_json(json::find(container, {"resources", which}));
  if (which == "requests")
    for (auto& [name, amount] : amounts_from_json(json::find(container, {"resources", "limits"})))
      amounts.emplace(name, amount);
  return amounts;
}

ResourceAmounts pod_amounts(const Json& pod, std::string_view which) {
  const Json& spec = json::find(pod, "spec");
  ResourceAmounts running = containers_total(spec, which);
  for (const auto& [name, amount] : amounts_from_json(json::find(spec, {"resources", which}))) running[name] = amount;
  if (which == "requests" || !running.empty())
    for (const auto& [name, amount] : amounts_from_json(json::find(spec, "overhead")))
      if (which == "requests" || running.contains(name)) running[name] += amount;
  return running;
}

const Json kNull;

std::string selectable(const Object& pod, std::string_view field) {
  static const Resource& row = *std::find_if(Catalog::builtin().begin(), Catalog::builtin().end(),
                                             [](const Resource& r) { return r.is("", "Pod"); });
  return selectable_value(row, pod, field);
}

}  // namespace

const Json& find_condition(const Json& object, std::string_view type) {
  for (const auto& c : json::array_or_empty(json::find(object, {"status", "conditions"})))
    if (const Json& t = json::find(c, "type"); t.is_string() && t.get_ref<const std::string&>() == type) return c;
  return kNull;
}

bool condition_is_true(const Json& object, std::string_view type) {
  return json::str(find_condition(object, type), "status") == "True";
}

bool is_pod_ready(const Json& pod) { return condition_is_true(pod, "Ready"); }

bool is_pod_available(const Json& pod, int64_t min_ready_s, int64_t now_s) {
  const Json& ready = find_condition(pod, "Ready");
  if (json::str(ready, "status") != "True") return false;
  if (min_ready_s <= 0) return true;
  auto since = parse_rfc3339(json::str(ready, "lastTransitionTime"));
  return since && std::chrono::floor<seconds>(*since).time_since_epoch().count() + min_ready_s <= now_s;
}

bool is_pod_terminal(const Json& pod) {
  std::string phase = json::str(pod, {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed";
}

bool is_pod_deleting(const Json& pod) { return json::find(pod, {"metadata", "deletionTimestamp"}).is_string(); }

bool is_pod_active(const Json& pod) { return !is_pod_terminal(pod) && !is_pod_deleting(pod); }

std::string node_of_pod(const Object& pod) { return selectable(pod, "spec.nodeName"); }
std::string phase_of_pod(const Object& pod) { return selectable(pod, "status.phase"); }

bool has_same_spec(const Object& before, const Object& after) {
  const Meta &was = before.meta(), &is = after.meta();
  // To be bound to a node is no change of the generation.
  return was.uid == is.uid && is.generation > 0 && was.generation == is.generation &&
         node_of_pod(before) == node_of_pod(after);
}

ResourceAmounts amounts_from_json(const Json& map) {
  ResourceAmounts amounts;
  for (const auto& [name, value] : json::object_or_empty(map).items())
    amounts.emplace(name, Quantity::from_json(value));
  return amounts;
}

ResourceAmounts pod_requests(const Json& pod) { return pod_amounts(pod, "requests"); }
ResourceAmounts pod_limits(const Json& pod) { return pod_amounts(pod, "limits"); }

void ContainerTotal::add_init_step(ResourceAmounts step) {
  for (auto& [name, amount] : step)
    if (auto beside = running_.find(name); beside != running_.end()) amount += beside->second;
  raise(peak_, step);
}

void ContainerTotal::add_long_running(const ResourceAmounts& amounts) { add(running_, amounts); }

ResourceAmounts ContainerTotal::result() && {
  raise(running_, peak_);
  return std::move(running_);
}

ResourceAmounts containers_total(const Json& spec, std::string_view which) {
  ContainerTotal total;
  for (const auto& c : json::list_of(spec, "initContainers")) {
    if (is_sidecar(c)) total.add_long_running(container_amounts(c, which));
    else total.add_init_step(container_amounts(c, which));
  }
  for (const auto& c : json::list_of(spec, "containers")) total.add_long_running(container_amounts(c, which));
  return std::move(total).result();
}

bool is_pod_level_resource(std::string_view name) {
  return name == "cpu" || name == "memory" || name.starts_with("hugepages-");
}

Json annotated_profile(std::string_view annotation) {
  constexpr std::string_view kLocal = "localhost/";
  Json profile;
  if (annotation == "unconfined") profile["type"] = "Unconfined";
  if (annotation == "runtime/default") profile["type"] = "RuntimeDefault";
  if (annotation.starts_with(kLocal)) {
    profile["type"] = "Localhost";
    profile["localhostProfile"] = annotation.substr(kLocal.size());
  }
  return profile;
}

bool is_sidecar(const Json& container) { return json::str(container, "restartPolicy") == "Always"; }

std::string_view pod_qos_class(const Json& pod) {
  const Json& spec = json::find(pod, "spec");
  bool any = false, guaranteed = true;
  auto look = [&](const Json& resources) {
    ResourceAmounts requests = amounts_from_json(json::find(resources, "requests"));
    ResourceAmounts limits = amounts_from_json(json::find(resources, "limits"));
    for (const char* name : {"cpu", "memory"}) {
      auto request = requests.find(name), limit = limits.find(name);
      bool has_limit = limit != limits.end() && !limit->second.is_zero();
      bool has_request = request != requests.end() && !request->second.is_zero();
      any = any || has_limit || has_request;
      if (!has_limit || (request != requests.end() && !(request->second == limit->second))) guaranteed = false;
    }
  };
  if (const Json& resources = json::find(spec, "resources"); resources.is_object() && !resources.empty()) {
    look(resources);
  } else {
    for (const char* list : {"containers", "initContainers"})
      for (const auto& c : json::array_or_empty(json::find(spec, list))) look(json::find(c, "resources"));
  }
  if (!any) return "BestEffort";
  return guaranteed ? "Guaranteed" : "Burstable";
}

}  // namespace skerry::api
