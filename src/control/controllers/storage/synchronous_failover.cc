#include "control/controllers/storage/synchronous_failover.h"

#include "control/controllers/object_util.h"
#include "control/controllers/pod_control.h"
#include "kube/api/pod.h"
#include "kube/api/storage.h"

namespace skerry::controllers {

SynchronousFailover::SynchronousFailover(Context& context) : SynchronousPart(context, "synchronous-failover") {
  enqueue_volumes_on_change();
}

Result<Outcome> SynchronousFailover::reconcile(const Key& name) {
  auto told = std::move(blocked_[name]);
  blocked_.erase(name);
  const api::ObjectPtr object = volumes_.get(name);
  const auto record = api::replication::record_of(object ? object->json() : Json());
  if (!record) return Outcome{};
  const CopyHosts hosts = copy_hosts(nodes_, *record, false);
  for (const api::ObjectPtr& pod : pods_.by_index(api::storage::kByClaim, api::storage::Volume(object).claim)) {
    const std::string node = api::node_of_pod(*pod);
    if (node.empty() || failover_cause(with_mount_failures(*record, name, hosts), node, hosts).empty()) continue;
    const FailoverPlan plan = TRY(plan_for(*pod));
    if (plan.action == FailoverPlan::Action::kDelete) {
      const Status deleted = force_delete_pod(client(), pod, {"VolumeFailover", plan.message, now_text()});
      if (deleted) tell_both(*pod, "VolumeFailover", plan);
      TRY(ignore_not_found(deleted));
    } else if (plan.action == FailoverPlan::Action::kBlocked) {
      blocked_[name][pod->meta().uid] = plan.message;
      if (told[pod->meta().uid] != plan.message) tell_both(*pod, "VolumeFailoverBlocked", plan);
    }
  }
  return Outcome{};
}

// The volumes are read from the server, because the scheduler may have acted on a newer record than the cache has.
Result<FailoverPlan> SynchronousFailover::plan_for(const api::Object& pod) {
  std::vector<PodVolume> volumes;
  CopyHosts hosts;
  for (const auto& used : api::storage::claims_of_pod(pod)) {
    const api::ObjectPtr claim = claims_.get(api::make_key(pod.meta().ns, used.name));
    const std::string name = claim ? api::storage::Claim(claim).volume : "";
    if (!volumes_.get(name)) continue;
    const api::ObjectPtr volume = TRY(client().get(api::kPersistentVolumes, "", name));
    volumes.push_back({used.name, volume->json(), used.ephemeral});
    if (const auto record = api::replication::record_of(volumes.back().volume))
      hosts.merge(copy_hosts(nodes_, *record, false));
  }
  const Json value = pod.json();
  const bool pinned = TRY(is_pinned(value));
  return plan_failover(value, volumes, hosts, pinned);
}

// Such a controller would create the pod on the same node again and again.
Result<bool> SynchronousFailover::is_pinned(const Json& pod) {
  static const std::map<std::string, api::Gvr> kOwners = {{"StatefulSet", api::kStatefulSets},
                                                          {"ReplicaSet", api::kReplicaSets},
                                                          {"ReplicationController", api::kReplicationControllers},
                                                          {"Job", api::kJobs}};
  for (const Json& reference : json::list_of(json::find(pod, "metadata"), "ownerReferences")) {
    const auto kind = kOwners.find(json::str(reference, "kind"));
    if (kind == kOwners.end() || !json::boolean(reference, "controller")) continue;
    const auto owner =
        client().get(kind->second, json::str(pod, {"metadata", "namespace"}), json::str(reference, "name"));
    if (owner) return !json::str((*owner)->json(), {"spec", "template", "spec", "nodeName"}).empty();
    TRY(ignore_not_found(owner.error()));
  }
  return false;
}

void SynchronousFailover::tell_both(const api::Object& pod, const char* reason, const FailoverPlan& plan) {
  events_.record(client::reference_to(api::kPods, "Pod", pod), "Warning", reason, plan.message);
  if (const api::ObjectPtr claim = claims_.get(api::make_key(pod.meta().ns, plan.claim)))
    tell(*claim, "Warning", reason, plan.message);
}

}  // namespace skerry::controllers
