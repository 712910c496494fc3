#include "node/pods/fence/fencing.h"

#include <algorithm>
#include <cassert>
#include <chrono>
#include <vector>

#include "kube/api/autonomy.h"
#include "kube/api/pod_conditions.h"
#include "kube/api/storage.h"

namespace skerry::agent {
namespace {

std::vector<ClaimedVolume> claimed_volumes(const api::Object& pod, const Mirror& mirror) {
  std::vector<ClaimedVolume> all;
  for (const auto& named : api::storage::claims_of_pod(pod)) {
    ClaimedVolume one{mirror.lookup({api::kPersistentVolumeClaims, pod.meta().ns, named.name}).value_or(nullptr),
                      nullptr, named.ephemeral};
    if (one.claim)
      one.volume =
          mirror.lookup({api::kPersistentVolumes, "", api::storage::Claim(one.claim).volume}).value_or(nullptr);
    all.push_back(std::move(one));
  }
  return all;
}

std::optional<seconds> shorter_promise(std::optional<seconds> a, std::optional<seconds> b) {
  return a && b ? std::min(a, b) : a ? a : b;
}

int64_t termination_grace(const Json& pod) { return json::integer(pod, {"spec", "terminationGracePeriodSeconds"}, 30); }

std::string autonomy_setting(const api::ObjectPtr& node) {
  return node && api::may_speak_of_autonomy(*node) ? api::autonomy_text(node->json()) : "";
}

}  // namespace

std::optional<seconds> FencingPolicy::wanted_promise(const PodSync& sync) {
  const client::ObjectSource& nodes = deps_.mirror.source(api::kNodes);
  const api::ObjectPtr self = nodes.get(deps_.options.node_name);
  const auto autonomy = api::autonomy_of(sync.pod, self && api::may_speak_of_autonomy(*self) ? self->json() : Json());
  if (!autonomy || !autonomy->time) return std::nullopt;
  any_evictable_ = true;
  std::vector<api::ObjectPtr> others = nodes.all();
  std::erase_if(others, [&](const api::ObjectPtr& node) { return node->meta().name == deps_.options.node_name; });
  if (!is_at_stake(*sync.object, claimed_volumes(*sync.object, deps_.mirror), others)) return std::nullopt;
  return promise_for(*autonomy->time, deps_.options.node_status_period, termination_grace(sync.pod));
}

bool FencingPolicy::is_affected_by(const api::ObjectPtr& before, const api::ObjectPtr& after) const {
  if (after && after->meta().name == deps_.options.node_name)
    return autonomy_setting(before) != autonomy_setting(after);
  // The other nodes and their labels decide whether a pod could run elsewhere.
  return any_evictable_ && (!before || !after || before->meta().labels != after->meta().labels);
}

bool Fencing::enforce(const PodSync& sync, const std::function<void()>& observe) {
  if (state_) state_->decision = {};
  if (sync.local || sync.was_terminal()) return true;
  FenceFacts facts{
      .now = sync.deps.clock.mono(),
      .grace_s = termination_grace(sync.pod),
      .wanted = policy_.wanted_promise(sync),
      .promised = shorter_promise(api::promise_in(sync.old_status), api::promise_in(json::find(sync.pod, "status")))};
  const bool needed = facts.wanted || facts.promised;
  if (!needed && !state_) return true;
  observe();
  if (!needed) {
    disarm(sync);
    return true;
  }
  facts.runs = sync.seen.sandbox_ready();
  if (!state_) {
    state_ = std::make_unique<State>();
    if (facts.runs) state_->inherited = sync.deps.runtime.deadline(sync.seen.sandbox->id);
  }
  return renew(sync, facts);
}

bool Fencing::renew(const PodSync& sync, FenceFacts facts) {
  assert(state_ && (facts.wanted || facts.promised));
  const Permits::Answer answer = permits_.answer(sync.uid());
  if (facts.promised) facts.promised = shorter_promise(facts.promised, answer.promised);
  facts.asked_at = answer.asked_at;
  facts.inherited = state_->inherited;
  const FencePlan plan = plan_fence(facts);
  if (plan.ask && !sync.removed) permits_.ask(sync.object->meta());

  Decision& decision = state_->decision;
  decision.deadline = plan.deadline;
  if (plan.look_again) decision.next_check = std::chrono::ceil<milliseconds>(*plan.look_again - facts.now);
  // Nothing new is promised before the shim has the deadline.
  if (facts.wanted) decision.promise = arm(sync) && plan.promise ? facts.wanted : api::promise_in(sync.old_status);
  if (!plan.hold) {
    state_->stop_request = nullptr;
    return true;
  }
  // A new pod is usually confirmed within a moment, which is not worth a status.
  if (!answer.tried && !sync.was_reported() && !sync.leaving()) return false;
  if (!state_->stop_request) request_stop(sync, plan.grace_s);
  return true;
}

void Fencing::request_stop(const PodSync& sync, int64_t grace_s) {
  const std::string message = "The server does not confirm that this pod is still this node's (" +
                              std::string(api::kAutonomy) + "), and may start it elsewhere.";
  state_->stop_request = std::make_shared<const StopRequest>(StopRequest{
      .why = {"Fenced", message}, .max_grace_s = grace_s, .temporary = may_resume(sync.pod, sync.seen.any_running())});
  if (sync.was_reported()) sync.record_event("Warning", "Fenced", message);
}

// Returns false if a running sandbox lacks the deadline.
bool Fencing::arm(const PodSync& sync) {
  if (!state_->decision.deadline || !sync.seen.sandbox_ready()) return true;
  const std::pair wanted(sync.seen.sandbox->id, *state_->decision.deadline);
  if (state_->armed != wanted && sync.deps.runtime.set_deadline(wanted.first, wanted.second)) state_->armed = wanted;
  return state_->armed == wanted;
}

void Fencing::disarm(const PodSync& sync) {
  assert(state_);
  if (!sync.seen.sandbox_ready() || sync.deps.runtime.set_deadline(sync.seen.sandbox->id, std::nullopt)) state_.reset();
  else state_->decision.next_check = seconds(10);
  permits_.forget(sync.uid());
}

bool Fencing::allows_start(const PodSync& sync) { return !state_ || arm(sync) || !state_->decision.promise; }

void Fencing::add_status(const PodSync& sync, Json& status) const {
  std::optional<Waiting> condition;
  if (state_ && state_->decision.promise)
    condition = Waiting{"Promised", api::promise_message(*state_->decision.promise)};
  set_pod_condition(status, sync.old_status, api::kSelfFencing, condition, 0, sync.deps.clock.now());
  if (condition) condition->reason = std::to_string(state_->decision.promise->count()) + "s";
  set_pod_condition(status, sync.old_status, api::kFencingDeadlineCondition, condition, 0, sync.deps.clock.now());
}

}  // namespace skerry::agent
