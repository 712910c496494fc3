#include "node/pods/resources/resize_plan.h"

#include <algorithm>
#include <tuple>

#include "kube/api/pod_resize.h"

namespace skerry::agent {
namespace {

const Json& asked_by(const Json& holder) { return json::object_or_empty(json::find(holder, "resources")); }

// What was started by a release that did not record it has what is asked.
Json size_in_force(const runtime::Resources& has, const Json& holder) {
  if (has.asked.empty()) return asked_by(holder);
  return json::parse_json(has.asked).value_or(asked_by(holder));
}

bool resize_needs_restart(const Json& container, const runtime::Resources& has, const runtime::Resources& wanted) {
  const Json had = size_in_force(has, container);
  for (const Json& policy : json::list_of(container, "resizePolicy")) {
    if (json::str(policy, "restartPolicy") != "RestartContainer") continue;
    const std::string name = json::str(policy, "resourceName");
    const auto request = [&](const Json& of) { return api::Quantity::from_json(json::find(of, {"requests", name})); };
    const auto limit = [&](const runtime::Resources& r) {
      return name == "cpu" ? r.cpu_quota_us : r.memory_limit_bytes;
    };
    if (request(had) != request(asked_by(container)) || limit(has) != limit(wanted)) return true;
  }
  return false;
}

std::optional<int64_t> wider_limit(std::optional<int64_t> a, std::optional<int64_t> b) {
  if (!a || !b) return std::nullopt;
  return std::max(*a, *b);
}

bool resizes_before(const ResizeRequest& a, const ResizeRequest& b) {
  return std::tie(b.priority, b.guaranteed, a.since, a.pod_uid) <
         std::tie(a.priority, a.guaranteed, b.since, b.pod_uid);
}

// Of a pod without resources of its own: its containers' requests, and the limits that its cgroup gets from theirs.
Json size_from_containers(const Json& pod) {
  Json size = Json::object();
  auto requests = api::pod_requests(pod), limits = api::pod_limits(pod);
  const runtime::Resources group = pod_resources(pod);
  for (const auto& [name, limited] :
       {std::pair{"cpu", group.cpu_quota_us.has_value()}, {"memory", group.memory_limit_bytes.has_value()}}) {
    if (requests.contains(name)) size["requests"][name] = requests[name].to_string();
    if (limited) size["limits"][name] = limits[name].to_string();
  }
  return size;
}

}  // namespace

Json sizes_of(const Json& pod) {
  const Json& spec = json::find(pod, "spec");
  Json sizes = Json::object();
  for (const char* list : api::kResizableLists)
    for (const Json& c : json::list_of(spec, list))
      sizes[list].push_back({{"name", json::str(c, "name")}, {"resources", asked_by(c)}});
  if (!asked_by(spec).empty()) sizes["resources"] = asked_by(spec);
  return sizes;
}

void set_sizes(Json& pod, const Json& sizes) {
  Json& spec = pod["spec"];
  for (const char* list : api::kResizableLists)
    for (size_t i = 0; i < std::min(json::list_of(spec, list).size(), json::list_of(sizes, list).size()); ++i)
      spec[list][i]["resources"] = asked_by(sizes[list][i]);
  spec["resources"] = asked_by(sizes);
}

std::optional<Waiting> refuse_resize(api::ResourceAmounts wanted, api::ResourceAmounts granted,
                                     api::ResourceAmounts of_others, const NodeRoom& room) {
  std::optional<Waiting> deferred;
  for (const std::string name : {"memory", "cpu"}) {
    const auto amount = [&](api::ResourceAmounts& of) {
      return name == "cpu" ? of[name].milli_value() : of[name].value();
    };
    const int64_t capacity = name == "cpu" ? room.cpu_milli : room.memory_bytes;
    if (capacity <= 0 || amount(wanted) <= amount(granted)) continue;
    const std::string asked = name + ", requested: " + std::to_string(amount(wanted)),
                      has = ", capacity: " + std::to_string(capacity);
    if (amount(wanted) > capacity) return Waiting{"Infeasible", "Node didn't have enough capacity: " + asked + has};
    if (amount(wanted) > capacity - amount(of_others))
      deferred = {"Deferred",
                  "Node didn't have enough resource: " + asked + ", used: " + std::to_string(amount(of_others)) + has};
  }
  return deferred;
}

std::optional<Waiting> refuse_resize_in_order(const ResizeRequest& request, std::vector<ResizeRequest> deferred,
                                              api::ResourceAmounts of_others, const NodeRoom& room) {
  std::ranges::sort(deferred, resizes_before);
  for (ResizeRequest& other : deferred) {
    if (!resizes_before(other, request)) break;
    api::ResourceAmounts beside = of_others;
    for (const auto& [name, amount] : request.granted) beside[name] += amount;
    for (const auto& [name, amount] : other.granted) beside[name] -= amount;
    if (refuse_resize(other.wanted, other.granted, std::move(beside), room)) continue;
    // What it gives up in exchange is free only when its own sync has granted the resize.
    for (const auto& [name, amount] : other.wanted)
      if (amount > other.granted[name]) (of_others[name] += amount) -= other.granted[name];
  }
  return refuse_resize(request.wanted, request.granted, std::move(of_others), room);
}

ResizePlan plan_resize(const Json& pod, const Observed& seen, const MachineMemory& machine) {
  ResizePlan plan;
  for (const auto& c : seen.containers) {
    if (c.state != runtime::ContainerState::kRunning) continue;
    const Json& container = find_container(pod, c.config.name);
    runtime::Resources wanted = container_resources(pod, container, machine);
    wanted.oom_score_adj = c.config.resources.oom_score_adj;  // is set when it starts
    if (wanted == c.config.resources) continue;
    if (resize_needs_restart(container, c.config.resources, wanted))
      plan.restarts.push_back({c.id, c.config.name, "Container " + c.config.name + " resize requires restart", {}});
    else plan.updates.push_back({&c, std::move(wanted)});
  }
  plan.meanwhile = seen.sandbox->config.pod_resources;
  plan.at_last = pod_resources(pod);
  plan.at_last.pids_limit = plan.meanwhile.pids_limit;
  plan.meanwhile.cpu_quota_us = wider_limit(plan.meanwhile.cpu_quota_us, plan.at_last.cpu_quota_us);
  plan.meanwhile.memory_limit_bytes = wider_limit(plan.meanwhile.memory_limit_bytes, plan.at_last.memory_limit_bytes);
  return plan;
}

std::vector<Plan::Kill> with_other_image(const Json& pod, const PodModel& model, const Observed& seen) {
  std::vector<Plan::Kill> kills;
  for (const auto& c : seen.containers) {
    const std::string& name = c.config.name;
    const ContainerModel* known = model.find(name);
    if (c.state != runtime::ContainerState::kRunning || !known || known->kind == ContainerModel::Kind::kInit) continue;
    if (c.config.image_name != json::str(find_container(pod, name), "image"))
      kills.push_back({c.id, name, "Container " + name + " definition changed, will be restarted", {}});
  }
  return kills;
}

bool is_outdated(const runtime::ContainerInfo& created, const Json& container) {
  return created.config.image_name != json::str(container, "image") ||
         size_in_force(created.config.resources, container) != asked_by(container);
}

void add_sizes(Json& status, const Json& old_status, const Json& pod, const Observed& seen, const ResizeState& resize,
               WallTime now) {
  for (const char* list : api::kResizableLists) {
    if (!status.contains(api::statuses_of(list))) continue;
    for (Json& told : status[api::statuses_of(list)]) {
      const std::string name = json::str(told, "name");
      const Json& container = find_container(pod, name);
      const runtime::ContainerInfo* last = seen.newest(name);
      const bool runs = last && last->state == runtime::ContainerState::kRunning;
      told["resources"] = runs ? size_in_force(last->config.resources, container) : asked_by(container);
      if (const Json& requests = json::find(asked_by(container), "requests"); !requests.empty())
        told["allocatedResources"] = requests;
    }
  }
  if (const Json& spec = json::find(pod, "spec"); !asked_by(spec).empty()) {
    status["resources"] =
        seen.sandbox_ready() ? size_in_force(seen.sandbox->config.pod_resources, spec) : asked_by(spec);
  } else {
    status["resources"] = size_from_containers(pod);
  }
  for (const auto& [name, amount] : api::pod_requests(pod)) status["allocatedResources"][name] = amount.to_string();
  std::optional<Waiting> pending, progress;
  if (!is_terminal_status(status)) {
    pending = resize.pending;
    if (resize.in_progress) progress = {resize.error.empty() ? "" : "Error", resize.error};
  }
  set_pod_condition(status, old_status, "PodResizePending", pending, json::integer(pod, {"metadata", "generation"}),
                    now);
  set_pod_condition(status, old_status, "PodResizeInProgress", progress, resize.generation, now);
}

}  // namespace skerry::agent
