#include "node/pods/pod_admission.h"

#include <cassert>
#include <set>

#include "kube/api/pod.h"
#include "kube/api/pod_resize.h"
#include "kube/api/standby.h"
#include "node/pods/confinement.h"
#include "node/pods/resources/eviction_plan.h"
#include "node/pods/sysctls.h"

namespace skerry::agent {
namespace {

std::optional<WallTime> resize_pending_since(const Json& status) {
  for (const Json& condition : json::list_of(status, "conditions"))
    if (json::str(condition, "type") == "PodResizePending")
      return parse_rfc3339(json::str(condition, "lastTransitionTime"));
  return std::nullopt;
}

}  // namespace

PodAdmission::Verdict PodAdmission::admit(const PodSync& sync) {
  if (sync.was_terminal()) return {.admitted = true};
  PodShare share = share_of(sync.pod);
  if (sync.was_reported() || sync.deleting) {
    MutexLock lock(mutex_);
    allocated_[sync.uid()] = std::move(share);
    return {.admitted = true};
  }
  if (auto failure = refuse_sysctls(sync.pod, sync.deps.options.allowed_unsafe_sysctls)) return {.rejection = failure};
  if (auto failure = refuse_apparmor(sync.pod, abilities_)) return {.rejection = failure};
  return allocate_if_fits(sync, std::move(share));
}

PodAdmission::Verdict PodAdmission::allocate_if_fits(const PodSync& sync, PodShare share) {
  const api::ObjectPtr object = sync.deps.mirror.source(api::kNodes).get(sync.deps.options.node_name);
  const Json node = object ? sync.deps.devices.without_their_resources(object->json()) : Json();
  // The scheduler counts a pod until it is terminal or removed, even if its containers are still stopping.
  std::set<std::string> uncounted;
  for (const PodRecord::Snapshot& other : list_pods_())
    if (other.removed || other.terminal) uncounted.insert(other.pod->meta().uid);

  MutexLock lock(mutex_);
  if (closed_) return {};
  std::vector<const PodShare*> others;
  for (const auto& [uid, other] : allocated_)
    if (!uncounted.contains(uid)) others.push_back(&other);
  if (auto failure = refuse_under_pressure(sync.pod, pressure_)) return {.rejection = failure};
  if (auto failure = refuse(sync.pod, share, node, sync.capacity, others)) return {.rejection = failure};
  allocated_[sync.uid()] = std::move(share);
  return {.admitted = true};
}

void PodAdmission::release(const std::string& uid) {
  MutexLock lock(mutex_);
  allocated_.erase(uid);
  deferred_resizes_.erase(uid);
}

std::optional<Waiting> PodAdmission::resize(const PodSync& sync) {
  const client::ObjectSource& mirrored = sync.deps.mirror.source(api::kPods);
  const bool knows_all_pods = mirrored.synced();  // An agent that is starting learns of its pods one by one.
  const std::vector<api::ObjectPtr> unfinished = unfinished_among(mirrored.all());
  const std::string& uid = sync.uid();

  MutexLock lock(mutex_);
  const auto own = allocated_.find(uid);
  if (own == allocated_.end()) return std::nullopt;
  const ResizeRequest& request = queue_resize(sync, own->second);
  if (!knows_all_pods) return Waiting{"Deferred", "The node has not counted all of its pods yet"};
  auto refusal =
      refuse_resize_in_order(request, competing_resizes(uid), used_by_others(uid, unfinished), sync.capacity);
  if (!refusal) own->second.requests = request.wanted;
  if (!refusal || refusal->reason != "Deferred") deferred_resizes_.erase(uid);
  return refusal;
}

// Also leaves out pods without a worker, which only represent a local pod in the API.
std::vector<api::ObjectPtr> PodAdmission::unfinished_among(std::vector<api::ObjectPtr> pods) const {
  std::set<std::string> unfinished;
  for (const PodRecord::Snapshot& record : list_pods_())
    if (!record.terminal) unfinished.insert(record.pod->meta().uid);
  std::erase_if(pods, [&](const api::ObjectPtr& pod) { return !unfinished.contains(pod->meta().uid); });
  return pods;
}

const ResizeRequest& PodAdmission::queue_resize(const PodSync& sync, const PodShare& share) {
  const auto [entry, is_new] = deferred_resizes_.try_emplace(sync.uid());
  ResizeRequest& request = entry->second;
  request = {.pod_uid = sync.uid(),
             .wanted = api::pod_requests(sync.pod),
             .granted = share.requests,
             .priority = json::integer(sync.pod, {"spec", "priority"}),
             .guaranteed = api::pod_qos_class(sync.pod) == "Guaranteed",
             .since = is_new ? resize_pending_since(sync.old_status).value_or(sync.deps.clock.now()) : request.since};
  return request;
}

std::vector<ResizeRequest> PodAdmission::competing_resizes(const std::string& uid) {
  std::vector<ResizeRequest> requests;
  for (const auto& [other, request] : deferred_resizes_) {
    assert(allocated_.contains(other));
    if (other != uid) requests.push_back(request);
  }
  return requests;
}

api::ResourceAmounts PodAdmission::used_by_others(const std::string& uid,
                                                  const std::vector<api::ObjectPtr>& unfinished) const {
  api::ResourceAmounts used;
  const auto add = [&](const api::ResourceAmounts& requests) {
    for (const auto& [name, amount] : requests) used[name] += amount;
  };
  for (const auto& [other, share] : allocated_)
    if (other != uid) add(share.requests);
  // After the agent starts, some running pods have not had their first sync. The mirror may still show them as Pending.
  for (const api::ObjectPtr& object : unfinished) {
    if (allocated_.contains(object->meta().uid)) continue;
    const Json pod = object->json();
    if (api::phase_of_pod(*object) == "Running" || !(api::is_pod_terminal(pod) || api::is_standby(pod)))
      add(api::pod_requests(api::pod_as_sized(pod)));
  }
  return used;
}

void PodAdmission::cancel_resize(const std::string& uid) {
  MutexLock lock(mutex_);
  deferred_resizes_.erase(uid);
}

void PodAdmission::restore(const std::string& uid, api::ResourceAmounts requests) {
  MutexLock lock(mutex_);
  if (const auto own = allocated_.find(uid); own != allocated_.end()) own->second.requests = std::move(requests);
}

void PodAdmission::close() {
  MutexLock lock(mutex_);
  closed_ = true;
}

void PodAdmission::set_pressure(const NodePressure& pressure) {
  MutexLock lock(mutex_);
  pressure_ = pressure;
}

NodePressure PodAdmission::pressure() const {
  MutexLock lock(mutex_);
  return pressure_;
}

bool PodAdmission::limits_storage(const std::string& uid) const {
  MutexLock lock(mutex_);
  const auto share = allocated_.find(uid);
  return share != allocated_.end() && share->second.limits_storage;
}

}  // namespace skerry::agent
