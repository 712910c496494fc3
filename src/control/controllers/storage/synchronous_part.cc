#include "control/controllers/storage/synchronous_part.h"

#include "control/controllers/storage/synchronous_volume.h"
#include "kube/api/corev1.h"
#include "kube/api/pod.h"
#include "kube/api/replication_status.h"
#include "kube/api/storage.h"

namespace skerry::controllers {

bool may_have_record(const api::ObjectPtr& volume) {
  return volume && api::corev1::PersistentVolume(*volume).spec().csi().driver() == api::replication::kDriver;
}

CopyHosts copy_hosts(const client::Cache& nodes, const api::replication::Record& record, bool with_spares) {
  CopyHosts hosts;
  for (const auto& copy : record.copies)
    if (const api::ObjectPtr node = nodes.get(copy.node)) hosts[copy.node] = CopyHost::of(*node);
  if (with_spares)
    for (const api::ObjectPtr& node : nodes.all())
      if (api::replication::is_capable(*node) && !hosts.contains(node->key())) hosts[node->key()] = CopyHost::of(*node);
  return hosts;
}

SynchronousPart::SynchronousPart(Context& context, std::string name)
    : Part(context, std::move(name)),
      classes_(cache(api::storage::kClasses)),
      events_(context.client, context.executor, api::replication::kDriver) {
  pods_.add_index(api::storage::kByClaim, api::storage::claim_keys_of_pod);
  volumes_.add_index(api::storage::kByClaim, api::storage::claim_of_volume);
  volumes_.add_index(kByCopy, [](const api::Object& object) {
    std::vector<std::string> keys;
    const Json volume = object.json();
    const auto record = api::replication::record_of(volume);
    if (!record || !api::replication::is_synchronous(volume)) return keys;
    keys.emplace_back(kAllVolumes);
    for (const auto& copy : record->copies) keys.push_back(copy.node);
    return keys;
  });
}

void SynchronousPart::enqueue_volumes_on_change() {
  volumes_.add_handler([this](auto& before, auto& after) {
    if (const api::ObjectPtr& volume = after ? after : before; may_have_record(volume)) queue_.enqueue(volume->key());
  });
  pods_.add_handler([this](auto& before, auto& after) {
    if (volumes_.by_index(kByCopy, kAllVolumes).empty()) return;
    for (const Key& claim : api::storage::claim_keys_of_pod(after ? *after : *before)) enqueue_volumes_of_claim(claim);
  });
  nodes_.add_handler([this](auto& before, auto& after) {
    const api::ObjectPtr& node = after ? after : before;
    const auto affected = volumes_.by_index(kByCopy, api::replication::is_capable(*node) ? kAllVolumes : node->key());
    if (affected.empty() || (before && after && CopyHost::of(*before) == CopyHost::of(*after))) return;
    for (const api::ObjectPtr& volume : affected) queue_.enqueue(volume->key());
  });
}

void SynchronousPart::enqueue_volumes_of_claim(const Key& claim) {
  for (const api::ObjectPtr& volume : volumes_.by_index(api::storage::kByClaim, claim))
    if (may_have_record(volume)) queue_.enqueue(volume->key());
}

std::vector<api::ObjectPtr> SynchronousPart::live_pods(const Key& claim) const {
  std::vector<api::ObjectPtr> pods = pods_.by_index(api::storage::kByClaim, claim);
  std::erase_if(pods, [](const api::ObjectPtr& pod) {
    const std::string phase = api::phase_of_pod(*pod);
    return phase == "Succeeded" || phase == "Failed";
  });
  return pods;
}

// The claims of a pod are provisioned one right after the other, so the cache may not have the volume of the first yet.
api::ObjectPtr SynchronousPart::volume_of_claim(const Key& key) {
  const api::ObjectPtr object = claims_.get(key);
  if (!object) return nullptr;
  const api::storage::Claim claim(object);
  if (!claim.volume.empty()) return volumes_.get(claim.volume);
  return client().get(api::kPersistentVolumes, "", synchronous_volume_name(claim.meta())).value_or(nullptr);
}

CopyPlacement SynchronousPart::placement(const Key& claim, const std::string& storage_class) {
  CopyPlacement placement{.load = [this](const std::string& node) { return volumes_.by_index(kByCopy, node).size(); }};
  if (const api::ObjectPtr found = classes_.get(storage_class))
    placement.topologies = api::storage::Class(*found).topologies;
  if (const api::ObjectPtr found = claims_.get(claim)) placement.bytes = api::storage::Claim(found).terms.size.value();
  const auto pods = live_pods(claim);
  if (pods.empty()) return placement;
  placement.pod = pods[0]->json();
  for (const Key& other : api::storage::claim_keys_of_pod(*pods[0])) {
    const api::ObjectPtr volume = other == claim ? nullptr : volume_of_claim(other);
    if (!may_have_record(volume)) continue;
    if (auto record = api::replication::record_of(volume->json())) placement.other_volumes.push_back(*record);
  }
  return placement;
}

void SynchronousPart::tell(const api::Object& claim, const std::string& type, const std::string& reason,
                           const std::string& message) {
  events_.record(client::reference_to(api::kPersistentVolumeClaims, "PersistentVolumeClaim", claim), type, reason,
                 message);
}

}  // namespace skerry::controllers
