#include "node/pods/resources/resize.h"

#include <cstdint>
#include <string>
#include <utility>

#include "kube/api/pod.h"
#include "kube/api/pod_resize.h"

namespace skerry::agent {
namespace {

constexpr auto kResizeRetry = seconds(2);

std::string resize_report(const Json& pod, const std::string& error = "") {
  Json report = sizes_of(pod);
  report["generation"] = json::integer(pod, {"metadata", "generation"});
  if (!error.empty()) report["error"] = error;
  return json::dump(report);
}

// The kernel would enforce a limit below the current usage by killing processes.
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

void Resize::allocate(PodSync& sync, PodAdmission& admission) {
  const int64_t generation = json::integer(sync.pod, {"metadata", "generation"});
  if (generation == state_.generation || sync.removed) return;
  if (state_.granted.empty()) restore(sync, admission);
  if (std::string wanted = json::dump(sizes_of(sync.pod)); wanted != state_.granted) {
    if (const auto refusal = admission.resize(sync)) return postpone(sync, *refusal);
    state_.granted = std::move(wanted);
    state_.in_progress = true;
    state_.settled = false;
    state_.error.clear();
    sync.record_event("Normal", "ResizeStarted", "Pod resize started: " + resize_report(sync.pod));
  } else if (state_.pending) {  // The spec has been reverted.
    admission.cancel_resize(sync.uid());
  }
  state_.pending.reset();
  state_.generation = generation;
}

void Resize::restore(const PodSync& sync, PodAdmission& admission) {
  Json reported = sync.pod;
  reported["status"] = sync.old_status;
  reported = api::pod_as_sized(std::move(reported));
  state_.granted = json::dump(sizes_of(reported));
  admission.restore(sync.uid(), api::pod_requests(reported));
}

void Resize::postpone(PodSync& sync, const Waiting& why) {
  if (!state_.pending || state_.pending->reason != why.reason)
    sync.record_event("Warning", "Resize" + why.reason,
                      "Pod resize " + why.reason + ": " + resize_report(sync.pod, why.message));
  state_.pending = why;
  set_sizes(sync.pod, json::parse_json(state_.granted).value_or(Json()));
}

std::vector<Plan::Kill> Resize::apply(PodSync& sync) {
  if (state_.pending && state_.pending->reason == "Deferred") sync.requeue_after(kResizeRetry);
  if (state_.settled) return {};
  if (sync.seen.sandbox_ready()) {
    const ResizePlan plan = plan_resize(sync.pod, sync.seen, sync.capacity.machine);
    const Status done = carry_out_resize(sync.deps.runtime, *sync.seen.sandbox, plan);
    if (!done) retry_later(sync, done.error());
    if (!done || !plan.restarts.empty()) {
      state_.in_progress = true;
      return plan.restarts;
    }
  }
  state_.settled = true;
  state_.error.clear();
  if (std::exchange(state_.in_progress, false))
    sync.record_event("Normal", "ResizeCompleted", "Pod resize completed: " + resize_report(sync.pod));
  return {};
}

void Resize::retry_later(PodSync& sync, const Error& error) {
  sync.requeue_after(kResizeRetry);
  // The first message is kept. It may contain the current usage, which would change the status at every attempt.
  if (!state_.error.empty()) return;
  state_.error = error.message;
  sync.record_event("Warning", "ResizeError", "Pod resize error: " + resize_report(sync.pod, state_.error));
}

void Resize::add_status(const PodSync& sync, Json& status) const {
  add_sizes(status, sync.old_status, sync.pod, sync.seen, state_, sync.deps.clock.now());
}

}  // namespace skerry::agent
