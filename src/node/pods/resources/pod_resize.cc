// Pods: granting another size to a pod, and giving it to the containers that run.
#include "kube/api/pod_resize.h"

#include "kube/api/pod.h"
#include "kube/api/standby.h"
#include "node/pods/pods.h"

namespace skerry::agent {
namespace {

constexpr auto kResizeRetry = seconds(2);

std::string resize_report(const Json& pod, const std::string& error = "") {
  Json report = sizes_of(pod);
  report["generation"] = json::integer(pod, {"metadata", "generation"});
  if (!error.empty()) report["error"] = error;
  return json::dump(report);
}

std::optional<WallTime> resize_pending_since(const Json& status) {
  for (const Json& condition : json::list_of(status, "conditions"))
    if (json::str(condition, "type") == "PodResizePending")
      return parse_rfc3339(json::str(condition, "lastTransitionTime"));
  return std::nullopt;
}

// The kernel would make room by killing.
Status check_memory_fits(const std::string& whose, const runtime::Resources& has, const runtime::Resources& wanted,
                         const Result<runtime::Stats>& use) {
  const int64_t limit = wanted.memory_limit_bytes.value_or(INT64_MAX);
  if (limit >= has.memory_limit_bytes.value_or(INT64_MAX) || !use ||
      use->memory_working_set_bytes < static_cast<uint64_t>(limit))
    return {};
  return Error(Reason::kConflict, "cannot decrease memory limits: attempting to set " + whose + " memory limit (" +
                                      std::to_string(limit) + ") below current usage (" +
                                      std::to_string(use->memory_working_set_bytes) + ")");
}

Status carry_out_resize(runtime::Runtime& runtime, const runtime::SandboxInfo& sandbox, const ResizePlan& plan) {
  if (plan.meanwhile != sandbox.config.pod_resources) TRY(runtime.update_pod_resources(sandbox.id, plan.meanwhile));
  for (const auto& [c, resources] : plan.updates)
    TRY(check_memory_fits("container \"" + c->config.name + "\"", c->config.resources, resources,
                          runtime.container_stats(c->id)));
  for (const auto& [c, resources] : plan.updates) TRY(runtime.update_container_resources(c->id, resources));
  if (!plan.restarts.empty() || plan.at_last == plan.meanwhile) return {};
  TRY(check_memory_fits("pod", plan.meanwhile, plan.at_last, runtime.pod_stats(sandbox.id)));
  return runtime.update_pod_resources(sandbox.id, plan.at_last);
}

}  // namespace

std::optional<Waiting> Pods::take_room(const Pass& p) {
  const std::string& uid = p.model.uid;
  const client::ObjectSource& source = parts_.mirror.source(api::kPods);
  const bool synced = source.synced();
  const auto all = source.all();
  std::lock_guard l(mutex_);
  const auto own = admitted_.find(uid);
  if (own == admitted_.end()) return std::nullopt;
  const auto [entry, is_new] = deferred_resizes_.try_emplace(uid);
  ResizeRequest& request = entry->second;
  request = {.pod_uid = uid,
             .wanted = api::pod_requests(p.pod),
             .granted = own->second.requests,
             .priority = json::integer(p.pod, {"spec", "priority"}),
             .guaranteed = api::pod_qos_class(p.pod) == "Guaranteed",
             .since = is_new ? resize_pending_since(p.old_status).value_or(parts_.clock.now()) : request.since};
  // An agent that starts learns of its pods one by one.
  if (!synced) return Waiting{"Deferred", "The node has not counted all of its pods yet"};
  api::ResourceAmounts used;
  const auto count = [&](const api::ResourceAmounts& requests) {
    for (const auto& [name, amount] : requests) used[name] += amount;
  };
  for (const auto& [other, share] : admitted_)
    if (other != uid) count(share.requests);
  // After a start of the agent there are pods that run and have not had their first pass. The mirror may still call
  // them Pending.
  for (const api::ObjectPtr& pod : all) {
    const auto state = states_.find(pod->meta().uid);
    if (state == states_.end()) continue;  // it only stands for a pod of the node's own
    if (admitted_.contains(pod->meta().uid) || state->second->told_end) continue;
    const Json whole = pod->json();
    if (api::phase_of_pod(*pod) == "Running" || !(api::is_pod_terminal(whole) || api::is_standby(whole)))
      count(api::pod_requests(api::pod_as_sized(whole)));
  }
  std::erase_if(deferred_resizes_, [&](const auto& other) { return !admitted_.contains(other.first); });
  std::vector<ResizeRequest> deferred;
  for (const auto& [other, theirs] : deferred_resizes_)
    if (other != uid) deferred.push_back(theirs);
  auto refusal = refuse_resize_in_order(request, std::move(deferred), std::move(used), room_);
  if (!refusal) own->second.requests = request.wanted;
  if (!refusal || refusal->reason != "Deferred") deferred_resizes_.erase(uid);
  return refusal;
}

// `pod` is the pass's own: from here on it has the sizes that are granted.
void Pods::grant_sizes(Pass& p, Json& pod) {
  ResizeState& resize = p.state->resize;
  const int64_t generation = json::integer(pod, {"metadata", "generation"});
  if (generation == resize.generation || p.gone) return;
  if (resize.granted.empty()) {
    Json told = pod;
    told["status"] = p.old_status;
    told = api::pod_as_sized(std::move(told));
    resize.granted = json::dump(sizes_of(told));
    std::lock_guard l(mutex_);
    if (auto own = admitted_.find(p.model.uid); own != admitted_.end()) own->second.requests = api::pod_requests(told);
  }
  const std::optional<Waiting> before = std::exchange(resize.pending, std::nullopt);
  if (std::string wanted = json::dump(sizes_of(pod)); wanted != resize.granted) {
    resize.pending = take_room(p);
    if (const auto& why = resize.pending) {
      if (!before || before->reason != why->reason)
        tell(pod, "Warning", "Resize" + why->reason,
             "Pod resize " + why->reason + ": " + resize_report(pod, why->message));
      return set_sizes(pod, json::parse_json(resize.granted).value_or(Json()));
    }
    resize.granted = std::move(wanted);
    resize.in_progress = true;
    resize.settled = false;
    resize.error.clear();
    tell(pod, "Normal", "ResizeStarted", "Pod resize started: " + resize_report(pod));
  } else if (before) {  // The resize has been taken back.
    std::lock_guard l(mutex_);
    deferred_resizes_.erase(p.model.uid);
  }
  resize.generation = generation;
}

// Returns the containers that get their size only by a restart.
std::vector<Plan::Kill> Pods::resize(Pass& p) {
  ResizeState& resize = p.state->resize;
  if (resize.pending && resize.pending->reason == "Deferred") p.wake_after(kResizeRetry);
  if (resize.settled) return {};
  if (p.seen.sandbox_ready()) {
    const ResizePlan plan = plan_resize(p.pod, p.seen, room_.machine);
    const Status done = carry_out_resize(parts_.runtime, *p.seen.sandbox, plan);
    if (!done) p.wake_after(kResizeRetry);
    // The first words stay: figures that change would be a write of the status at each try.
    if (!done && resize.error.empty()) {
      resize.error = done.error().message;
      tell(p.pod, "Warning", "ResizeError", "Pod resize error: " + resize_report(p.pod, resize.error));
    }
    if (!done || !plan.restarts.empty()) {
      resize.in_progress = true;
      return plan.restarts;
    }
  }
  resize.settled = true;
  resize.error.clear();
  if (std::exchange(resize.in_progress, false))
    tell(p.pod, "Normal", "ResizeCompleted", "Pod resize completed: " + resize_report(p.pod));
  return {};
}

// Makes what runs agree with a spec that has changed. What is stopped for that starts again at once, whatever its
// policy is.
void Pods::follow_spec(Pass& p) {
  State& s = *p.state;
  std::vector<Plan::Kill> kills = with_other_image(p.pod, p.model, p.seen);
  // Clients that change an image and go on to edit the pod count on the moment that a kubelet takes to react.
  constexpr milliseconds kEditsSettle{250};
  const MonoTime now = parts_.clock.mono();
  if (kills.empty()) s.images_due.reset();
  else if (!s.images_due) s.images_due = now + kEditsSettle;
  if (s.images_due && now < *s.images_due) {
    kills.clear();
    p.expecting = true;
    p.wake_after(std::chrono::ceil<milliseconds>(*s.images_due - now));
  }
  for (Plan::Kill& kill : resize(p)) kills.push_back(std::move(kill));
  for (Plan::Kill& kill : from_damaged_images(p)) kills.push_back(std::move(kill));
  for (const Plan::Kill& kill : kills) {
    s.replaced[kill.name] = kill.id;
    s.restarts.reset(kill.name);
  }
  if (!kills.empty()) advance_kills(p, kills);
  // The change may be what ends a crash loop, so its back-off starts over.
  for (const auto* list : {&p.model.inits, &p.model.apps})
    for (const ContainerModel& c : *list)
      if (const auto* last = p.seen.newest(c.name);
          last && last->state == runtime::ContainerState::kExited && is_outdated(*last, find_container(p.pod, c.name)))
        s.restarts.reset(c.name);
  for (ContainerModel& c : p.model.apps)
    if (const auto it = s.replaced.find(c.name); it != s.replaced.end())
      if (const auto* last = p.seen.newest(c.name); last && last->id == it->second) c.policy = RestartPolicy::kAlways;
}

}  // namespace skerry::agent
