#include "node/pods/fence/fence_plan.h"

#include <algorithm>

#include "kube/api/node_affinity.h"
#include "kube/api/storage.h"

namespace skerry::agent {
namespace {

constexpr int kAsksPerTerm = 5;  // so many times the server is asked in the time that the pod may run without an answer
constexpr int kLeastHeartbeats = 4;

seconds fence_grace(int64_t grace_s) { return seconds(std::clamp<int64_t>(grace_s, 0, 30)); }

}  // namespace

bool is_at_stake(const api::Object& object, const std::vector<ClaimedVolume>& volumes,
                 const std::vector<api::ObjectPtr>& other_nodes) {
  const api::OwnerReference* owner = object.meta().controller();
  bool single = owner != nullptr && owner->kind == "StatefulSet";
  std::vector<Json> reaches;
  for (const ClaimedVolume& one : volumes) {
    if (one.ephemeral) continue;  // its successor gets a new one
    single |= !one.claim || std::ranges::none_of(api::storage::Claim(one.claim).terms.access_modes,
                                                 [](auto& mode) { return mode.ends_with("Many"); });
    if (one.volume) reaches.push_back(api::storage::Volume(one.volume).nodes);
  }
  if (!single) return false;
  const Json pod = object.json();
  return std::ranges::any_of(other_nodes, [&](const api::ObjectPtr& other) {
    const Json node = other->json();
    return api::pod_matches_node(pod, node) &&
           std::ranges::all_of(reaches, [&](const Json& nodes) { return api::matches_node_selector(nodes, node); });
  });
}

seconds promise_for(seconds autonomy, milliseconds heartbeat, int64_t grace_s) {
  const seconds outlasts = std::max(autonomy, std::chrono::ceil<seconds>(heartbeat * kLeastHeartbeats));
  // The cut may come just before the next question.
  return outlasts + (outlasts + seconds(kAsksPerTerm - 2)) / (kAsksPerTerm - 1) + fence_grace(grace_s);
}

FencePlan plan_fence(const FenceFacts& f) {
  const auto grace_in = [&](seconds promise) { return std::min(fence_grace(f.grace_s), promise / 2); };
  const auto ask_every = [&](seconds promise) {
    return std::max(milliseconds(promise - grace_in(promise)) / kAsksPerTerm, milliseconds(100));
  };
  const seconds shortest = std::min(f.wanted.value_or(seconds::max()), f.promised.value_or(seconds::max()));
  FencePlan plan;
  plan.ask = !f.asked_at || f.now >= *f.asked_at + ask_every(shortest);
  if (!plan.ask) plan.look_again = *f.asked_at + ask_every(shortest);
  // A shorter time counts from a fresh answer: by an old one it might be over already.
  plan.promise = f.wanted && f.asked_at && f.now < *f.asked_at + 2 * ask_every(*f.wanted);
  const std::optional<seconds> binding = plan.promise ? shortest : f.promised;
  plan.deadline = f.asked_at && binding ? *f.asked_at + *binding : f.inherited;
  if (!plan.deadline) {
    // Nothing was promised for what runs without a deadline. What does not run may have, before a power cut.
    plan.hold = !f.runs || f.promised;
    return plan;
  }
  const MonoTime stop_at = *plan.deadline - grace_in(binding.value_or(shortest));
  plan.hold = f.now >= stop_at;
  if (plan.hold) plan.grace_s = grace_in(binding.value_or(shortest)).count();
  else plan.look_again = std::min(plan.look_again.value_or(stop_at), stop_at);
  return plan;
}

}  // namespace skerry::agent
