// Pods: those that must not run on while the server may be starting them elsewhere.
#include <algorithm>

#include "kube/api/autonomy.h"
#include "kube/api/storage.h"
#include "node/pods/fence/fence_plan.h"
#include "node/pods/pods.h"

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

}  // namespace

void Pods::follow_nodes() {
  parts_.mirror.source(api::kNodes).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    const auto word = [](const api::ObjectPtr& node) {
      return node && api::may_speak_of_autonomy(*node) ? api::autonomy_text(node->json()) : "";
    };
    const bool own = after && after->meta().name == parts_.options.node_name;
    // Whether a pod could run elsewhere depends on the others.
    if (own ? word(before) != word(after)
            : some_may_be_evicted_ && (!before || !after || before->meta().labels != after->meta().labels))
      enqueue_all();
  });
}

std::optional<seconds> Pods::promise_wanted(const Pass& p, const api::Object& pod) {
  const client::ObjectSource& nodes = parts_.mirror.source(api::kNodes);
  const api::ObjectPtr self = nodes.get(parts_.options.node_name);
  const auto autonomy = api::autonomy_of(p.pod, self && api::may_speak_of_autonomy(*self) ? self->json() : Json());
  if (!autonomy || !autonomy->time) return {};
  some_may_be_evicted_ = true;
  std::vector<api::ObjectPtr> others = nodes.all();
  std::erase_if(others, [&](auto& node) { return node->meta().name == parts_.options.node_name; });
  if (!is_at_stake(pod, claimed_volumes(pod, parts_.mirror), others)) return {};
  return promise_for(*autonomy->time, parts_.options.node_status_period, termination_grace(p.pod));
}

bool Pods::fence(Pass& p, const api::Object& pod) {
  State& s = *p.state;
  if (s.report || is_terminal_status(p.old_status)) return true;
  const std::string& uid = p.model.uid;
  const auto said = api::promise_in(p.old_status);
  FenceFacts facts{.now = parts_.clock.mono(),
                   .grace_s = termination_grace(p.pod),
                   .wanted = promise_wanted(p, pod),
                   .promised = shorter_promise(said, api::promise_in(json::find(p.pod, "status")))};
  if (!facts.wanted && !facts.promised && !s.fence) return true;
  observe(p);
  facts.runs = p.seen.sandbox_ready();
  if (!facts.wanted && !facts.promised) {
    if (facts.runs && !parts_.runtime.set_deadline(p.seen.sandbox->id, std::nullopt)) p.wake_later = seconds(10);
    else s.fence.reset();
    permits_.forget(uid);
    return true;
  }
  if (!s.fence) s.fence.emplace().inherited = facts.runs ? parts_.runtime.deadline(p.seen.sandbox->id) : std::nullopt;
  const Permits::Answer answer = permits_.answer(uid);
  if (facts.promised) facts.promised = shorter_promise(facts.promised, answer.promised);
  facts.asked_at = answer.asked_at;
  facts.inherited = s.fence->inherited;
  const FencePlan plan = plan_fence(facts);
  if (plan.ask && !p.gone) permits_.ask(pod.meta());
  if (plan.look_again) p.wake_later = std::chrono::ceil<milliseconds>(*plan.look_again - facts.now);
  p.deadline = plan.deadline;
  p.promise = !facts.wanted ? std::nullopt : arm_fence(p) && plan.promise ? facts.wanted : said;
  if (!plan.hold) {
    s.fence->order = nullptr;
    return true;
  }
  // A new pod is let in within a moment: that it waits is no news.
  if (!answer.tried && !p.old_status.contains("containerStatuses") && !p.deleting && !p.gone) return false;
  if (!s.fence->order) {
    s.fence->order = std::make_shared<const StopOrder>(
        StopOrder{.why = {"Fenced", "The server does not confirm that this pod is still this node's (" +
                                        std::string(api::kAutonomy) + "), and may start it elsewhere."},
                  .most_grace_s = plan.grace_s,
                  .for_now = true});
    if (p.old_status.contains("containerStatuses")) tell(p.pod, "Warning", "Fenced", s.fence->order->why.message);
  }
  return true;
}

bool Pods::arm_fence(Pass& p) {
  if (!p.deadline || !p.seen.sandbox_ready()) return true;
  auto& armed = p.state->fence->armed;
  const std::pair wanted(p.seen.sandbox->id, *p.deadline);
  if (armed != wanted && parts_.runtime.set_deadline(wanted.first, wanted.second)) armed = wanted;
  return armed == wanted;
}

}  // namespace skerry::agent
