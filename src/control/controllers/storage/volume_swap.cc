#include "control/controllers/storage/volume_swap.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "control/controllers/storage/node_findings.h"
#include "control/controllers/storage/returning_volume.h"
#include "kube/api/corev1.h"
#include "kube/api/estate.h"
#include "kube/api/local_path.h"
#include "kube/api/pod.h"
#include "kube/api/view.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_generation.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

namespace volume_data = api::volume_data;
namespace volume_generation = api::volume_generation;

constexpr const char* kStagingByTarget = "staging-for";
constexpr const char* kReturningByTarget = "returns-to";

std::vector<std::string> target_of_staging(const api::Object& claim) {
  const std::string name = api::annotations_in(claim)[volume_data::kStagingFor];
  if (name.empty() || name == claim.meta().name) return {};
  return {api::make_key(claim.meta().ns, name)};
}

std::vector<std::string> target_of_returning(const api::Object& volume) {
  if (!api::corev1::PersistentVolume(volume).spec().claim_ref().uid().starts_with(volume_generation::kReturnsTo))
    return {};
  return {volume_generation::returns_to(volume.json())};
}

bool is_staging_filled(const api::storage::Claim& staging) {
  return staging.phase == "Bound" && !annotation(staging.object->json(), volume_data::kRestoredFrom).empty();
}

bool is_reported_on(const std::string& volume, const std::string& host, const std::vector<api::ObjectPtr>& nodes) {
  return std::ranges::any_of(nodes, [&](const api::ObjectPtr& node) {
    return std::ranges::any_of(volume_generation::saved_on(node->json()), [&](const auto& saved) {
      return saved.name == volume && (saved.node.empty() ? node->meta().name : saved.node) == host;
    });
  });
}

Status delete_exactly(client::Client& client, const api::Gvr& gvr, const api::Meta& meta) {
  api::Options same;
  same.precondition_uid = meta.uid;
  return ignore_not_found(client.remove(gvr, meta.ns, meta.name, same));
}

}  // namespace

VolumeSwap::VolumeSwap(Context& context)
    : Part(context, "volume-swap"), events_(context.client, context.executor, "volume-swap") {
  cache(api::kNodes);
  client::Cache& claims = cache(api::kPersistentVolumeClaims);
  claims.add_index(kStagingByTarget, target_of_staging);
  client::Cache& volumes = cache(api::kPersistentVolumes);
  volumes.add_index(kReturningByTarget, target_of_returning);
  volumes.add_handler([this](auto&, auto& after) {
    if (after &&
        (!target_of_returning(*after).empty() || api::annotations_in(*after).contains(volume_generation::kUseVolume)))
      queue_.enqueue(after->key());
  });
  claims.add_handler([this, &claims, &volumes](auto&, auto& after) {
    if (!after) return;
    for (const api::ObjectPtr& volume : volumes.by_index(kReturningByTarget, after->meta().uid))
      queue_.enqueue(volume->key());
    if (api::annotations_in(*after).contains(volume_data::kStagingFor)) queue_.enqueue(after->key());
    for (const api::ObjectPtr& staging : claims.by_index(kStagingByTarget, after->key()))
      queue_.enqueue(staging->key());
  });
}

Result<Outcome> VolumeSwap::reconcile(const Key& key) {
  TRY(ignore_not_found(key.find('/') == std::string::npos ? return_volume(key) : advance(key)));
  return Outcome{};
}

Status VolumeSwap::advance(const Key& key) {
  const auto [ns, name] = api::split_key(key);
  const Claim staging(TRY(client().get(api::kPersistentVolumeClaims, ns, name)));
  if (target_of_staging(*staging.object).empty() || staging.meta().deleting) return {};
  const std::string target = annotation(staging.object->json(), volume_data::kStagingFor);
  const Claim claim(TRY(client().get(api::kPersistentVolumeClaims, ns, target)));
  if (name != volume_data::staging_claim_name(claim.meta().uid)) return {};
  // The claim's quota must cover the volume.
  if (claim.meta().deleting || !volume_data::is_being_restored(claim.object->json()) || claim.volume.empty() ||
      claim.terms.storage_class != staging.terms.storage_class || claim.terms.block != staging.terms.block ||
      claim.terms.size < staging.terms.size)
    return {};
  if (claim.volume != staging.volume) TRY(ignore_not_found(release_old_volume(claim, staging)));
  else if (claim.phase == "Bound") return delete_exactly(client(), api::kPersistentVolumeClaims, staging.meta());
  return claim.phase == "Lost" && is_staging_filled(staging) ? bind_fresh_volume(claim, staging) : Status();
}

// Retained volumes count against no quota, so a user must not be able to set aside one that works.
// A schedule marks such a volume itself, after it has checked the quota.
Status VolumeSwap::release_old_volume(const Claim& claim, const Claim& staging) {
  const api::storage::Volume old(TRY(client().get(api::kPersistentVolumes, "", claim.volume)));
  Json value = old.object->json();
  const bool is_marked = annotation(value, volume_data::kReplacedBy) == staging.meta().uid;
  if (!old.is_for(claim) || (!is_marked && !volume_data::needs_fresh_volume(claim.object->json()))) return {};
  const bool releases = is_staging_filled(staging);
  value["metadata"]["annotations"][volume_data::kReplacedBy] = staging.meta().uid;
  Json patch;
  patch["metadata"]["annotations"][volume_generation::kOrigin] = volume_generation::origin_of(value);
  if (old.reclaim_policy == "Retain") patch["spec"]["persistentVolumeReclaimPolicy"] = "Retain";
  if (annotation(value, api::estate::kReplicated) == "true")
    patch["metadata"]["annotations"][api::estate::kReplicated] = "true";
  if (releases)
    TRY(client().patch(api::kPersistentVolumes, "", staging.volume, api::PatchType::kMerge, std::move(patch)));
  if (releases) {
    value["spec"]["persistentVolumeReclaimPolicy"] = "Retain";
    value["spec"]["claimRef"]["uid"] = staging.meta().uid;  // No claim has this name together with this UID.
  }
  if (releases || !is_marked) TRY(client().update(api::kPersistentVolumes, "", std::move(value)));
  if (releases)
    events_.record(client::reference_to(api::kPersistentVolumeClaims, "PersistentVolumeClaim", *claim.object),
                   "Warning", "VolumeReplaced",
                   "The restored volume " + staging.volume + " replaces " + claim.volume + ", which is retained");
  return {};
}

Status VolumeSwap::bind_fresh_volume(const Claim& claim, const Claim& staging) {
  const api::storage::Volume fresh(TRY(client().get(api::kPersistentVolumes, "", staging.volume)));
  if (fresh.claim_uid != staging.meta().uid) return {};
  Json value = claim.object->json();
  if (!staging.selected_node.empty())
    value["metadata"]["annotations"][api::storage::kSelectedNode] = staging.selected_node;
  return rebind(claim, std::move(value), fresh.object->json());
}

// Only somebody who may change PersistentVolumes can set kUseVolume.
Status VolumeSwap::handle_request(const api::storage::Volume& old) {
  Json value = old.object->json();
  if (const api::ObjectPtr object = cache(api::kPersistentVolumeClaims).get(old.claim);
      object && object->meta().uid == old.claim_uid) {
    if (const Status prepared = prepare_return(Claim(object), value); !prepared) {
      events_.record(client::reference_to(api::kPersistentVolumeClaims, "PersistentVolumeClaim", *object), "Warning",
                     "FailedBinding", "Cannot use the newer volume: " + prepared.error().message);
      return internal_error(prepared.error().message);  // It is retried also if a Node or class is not found.
    }
  }
  value["metadata"]["annotations"].erase(volume_generation::kUseVolume);
  TRY(client().update(api::kPersistentVolumes, "", std::move(value)));
  return {};
}

Status VolumeSwap::prepare_return(const Claim& claim, const Json& old) {
  const std::string request = annotation(old, volume_generation::kUseVolume);
  const size_t slash = request.find('/');
  const std::string name = request.substr(0, slash), host = slash == std::string::npos ? "" : request.substr(slash + 1);
  if (!is_dns_subdomain(name) || !is_dns_subdomain(host) || name == claim.volume)
    return Error(Reason::kInvalid,
                 std::string(volume_generation::kUseVolume) + " must name another volume, as VOLUME/NODE");
  const auto known = client().get(api::kPersistentVolumes, "", name);
  if (!known && !known.error().is(Reason::kNotFound)) return known.error();
  Json volume;
  if (known) {
    volume = TRY(returning_volume((*known)->json(), claim.object->json()));
  } else {
    if (!is_reported_on(name, host, cache(api::kNodes).all()))
      return Error(Reason::kInvalid, "no node reports a volume " + name + " on node " + host);
    const api::ObjectPtr node = TRY(client().get(api::kNodes, "", host));
    const api::ObjectPtr of_class = TRY(client().get(api::storage::kClasses, "", claim.terms.storage_class));
    volume = TRY(rebuilt_volume(name, claim.object->json(), of_class->json(), node->json(),
                                trusted_reports(old, cache(api::kNodes).all()), clock().now()));
  }
  volume["metadata"]["annotations"][volume_generation::kOrigin] = volume_generation::origin_of(old);
  if (annotation(old, api::estate::kReplicated) == "true")
    volume["metadata"]["annotations"][api::estate::kReplicated] = "true";
  if (known) TRY(client().update(api::kPersistentVolumes, "", std::move(volume)));
  else TRY(client().create(api::kPersistentVolumes, "", std::move(volume)));
  return {};
}

Status VolumeSwap::return_volume(const std::string& name) {
  const api::ObjectPtr object = TRY(client().get(api::kPersistentVolumes, "", name));
  Json volume = object->json();
  if (!annotation(volume, volume_generation::kUseVolume).empty()) return handle_request(api::storage::Volume(object));
  const std::string uid = volume_generation::returns_to(volume);
  if (uid.empty()) return {};
  const std::string ns = json::str(volume, {"spec", "claimRef", "namespace"});
  const Claim claim(
      TRY(client().get(api::kPersistentVolumeClaims, ns, json::str(volume, {"spec", "claimRef", "name"}))));
  if (claim.meta().uid != uid || claim.meta().deleting || claim.volume.empty()) return {};
  if (claim.phase != "Lost") {
    Json old = TRY(client().get(api::kPersistentVolumes, "", claim.volume))->json();
    if (json::str(old, {"spec", "claimRef", "uid"}) != uid) return {};
    old["spec"]["persistentVolumeReclaimPolicy"] = "Retain";
    old["spec"]["claimRef"]["uid"] = old["metadata"]["annotations"][volume_data::kReplacedBy] = name;
    TRY(client().update(api::kPersistentVolumes, "", std::move(old)));
    return {};
  }
  Json value = claim.object->json();
  if (claim.volume != name) {
    value["metadata"]["annotations"][volume_data::kRestoring] = name;  // Only such a claim may name another volume.
    value = TRY(client().update(api::kPersistentVolumeClaims, ns, value))->json();
  }
  value["metadata"]["annotations"].erase(volume_data::kRestoring);
  if (const std::string node = api::local_path::node_of(volume); !node.empty())
    value["metadata"]["annotations"][api::storage::kSelectedNode] = node;
  return rebind(claim, std::move(value), std::move(volume));
}

// The time puts it above the generations that a restored datastore has forgotten.
int64_t VolumeSwap::next_generation(const Json& volume) {
  int64_t highest =
      std::max<int64_t>(clock().now().time_since_epoch() / seconds(1), volume_generation::generation_of(volume));
  for (const api::ObjectPtr& other : cache(api::kPersistentVolumes).all())
    if (api::annotations_in(*other).contains(volume_generation::kGeneration))
      highest = std::max(highest, volume_generation::generation_of(other->json()));
  // The clock may be behind the one that gave a returning volume its generation.
  for (const auto& saved : trusted_reports(volume, cache(api::kNodes).all()))
    if (saved.claim_uid == volume_generation::returns_to(volume)) highest = std::max(highest, saved.generation);
  return highest + 1;
}

// `value` is the claim with the caller's changes.
Status VolumeSwap::rebind(const Claim& claim, Json value, Json volume) {
  value["spec"]["volumeName"] = json::str(volume, {"metadata", "name"});
  value = TRY(client().update(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value)))->json();
  TRY(delete_pods(claim));
  value["status"] = {{"phase", "Lost"}};  // The rest described the old volume.
  TRY(client().update_status(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value)));
  volume["metadata"]["annotations"][volume_generation::kGeneration] = std::to_string(next_generation(volume));
  volume["spec"]["claimRef"]["name"] = claim.meta().name;
  volume["spec"]["claimRef"]["uid"] = claim.meta().uid;
  TRY(client().update(api::kPersistentVolumes, "", std::move(volume)));
  return {};
}

// Pods without an owner are left to the restore, which has the user's right to create them again.
Status VolumeSwap::delete_pods(const Claim& claim) {
  const api::List pods = TRY(client().list(api::kPods, claim.meta().ns));
  for (const api::ObjectPtr& pod : pods.items) {
    if (api::node_of_pod(*pod).empty() || std::ranges::count(api::storage::claim_keys_of_pod(*pod), claim.key) == 0)
      continue;
    const Json value = pod->json();
    if (!api::is_pod_terminal(value) && json::find(value, "metadata").contains("ownerReferences"))
      TRY(delete_exactly(client(), api::kPods, pod->meta()));
  }
  return {};
}

}  // namespace skerry::controllers
