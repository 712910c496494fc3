#include "control/controllers/storage/snapshots/controller.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "control/controllers/storage/data_source.h"
#include "control/controllers/storage/snapshots/add_on.h"
#include "kube/api/corev1.h"
#include "kube/api/local_path.h"
#include "kube/api/replication.h"
#include "kube/api/snapshot_inventory.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr size_t kMostToldOfSnapshots = 1000;

// Whether the Node has a request or an answer for the content with this UID, or for any if it is empty.
bool has_snapshot_message(const api::Object& node, const std::string& uid = "") {
  const auto annotations = api::annotations_in(node);
  return annotations.has_key_with_prefix(std::string(api::volume_snapshot::kRequest) + uid) ||
         annotations.has_key_with_prefix(std::string(api::volume_snapshot::kAnswer) + uid);
}

std::string inventory_of_node(const api::ObjectPtr& node) {
  return node ? api::annotations_in(*node)[api::volume_snapshot::kInventory] : "";
}

std::vector<std::string> key_beside(const api::Object& object, const std::string& name) {
  if (name.empty()) return {};
  return {api::make_key(object.meta().ns, name)};
}

std::vector<std::string> claim_of_snapshot(const api::Object& snapshot) {
  return key_beside(snapshot, json::str(snapshot.json(), {"spec", "source", "persistentVolumeClaimName"}));
}

std::vector<std::string> snapshot_of_claim(const api::Object& claim) {
  return key_beside(claim, source_snapshot_name(claim.json()));
}

std::vector<std::string> source_of_volume(const api::Object& volume) {
  std::string handle = api::annotations_in(volume)[api::volume_snapshot::kSource];
  if (handle.empty()) return {};
  return {std::move(handle)};
}

}  // namespace

std::vector<api::Gvr> volume_snapshot_kinds() {
  return {api::volume_snapshot::snapshots_gvr(), api::volume_snapshot::contents_gvr(), api::kPersistentVolumeClaims,
          api::volume_snapshot::classes_gvr()};
}

bool needs_snapshot_controller(const api::Object& object) {
  const api::corev1::PersistentVolumeClaim claim(object);
  if (claim.api_version().starts_with(api::volume_snapshot::kGroup)) return true;  // It is of another kind.
  return claim.spec().data_source() || claim.spec().data_source_ref() ||
         claim.metadata().finalizers().contains(SnapshotController::kFinalizer);
}

Result<std::unique_ptr<client::AddOn>> make_snapshot_controller(client::AddOnContext& context) {
  if (context.kinds != volume_snapshot_kinds())
    return Error(Reason::kInvalid, "the installed CRDs of snapshot.storage.k8s.io do not serve v1");
  return std::unique_ptr<client::AddOn>(std::make_unique<SnapshotController>(context));
}

SnapshotController::SnapshotController(client::AddOnContext& context)
    : context_(context),
      events_(context.client, context.executor, "volume-snapshots"),
      queue_("volume-snapshots", *this, context.executor) {
  enqueue(kClasses, "");
  client::Cache& snapshots = cache(api::volume_snapshot::snapshots_gvr());
  snapshots.add_index(kBySource, claim_of_snapshot);
  snapshots.add_index(kByContent, [](const api::Object& one) { return std::vector{content_name_of(one.json())}; });
  cache(api::volume_snapshot::contents_gvr()).add_index(kByUid, [](const api::Object& one) {
    return std::vector{one.meta().uid};
  });
  cache(api::volume_snapshot::contents_gvr()).add_index(kByHost, host_of_content);
  cache(api::kPersistentVolumeClaims).add_index(kBySource, snapshot_of_claim);
  cache(api::kPersistentVolumes).add_index(kBySource, source_of_volume);
  cache(api::volume_snapshot::classes_gvr());
  watch();
}

void SnapshotController::watch() {
  const api::Gvr snapshots = api::volume_snapshot::snapshots_gvr();
  cache(snapshots).add_handler([this](auto& before, auto& after) {
    const api::Object& snapshot = after ? *after : *before;
    enqueue(kSnapshot, snapshot.key());
    enqueue(kContent, content_name_of(snapshot.json()));
    for (const std::string& claim : claim_of_snapshot(snapshot)) enqueue(kClaim, claim);
    enqueue_indexed(kClaim, api::kPersistentVolumeClaims, kBySource, snapshot.key());
  });
  cache(api::volume_snapshot::contents_gvr()).add_handler([this, snapshots](auto& before, auto& after) {
    const std::string name = (after ? after : before)->key();
    enqueue(kContent, name);
    enqueue_indexed(kSnapshot, snapshots, kByContent, name);
    for (const api::ObjectPtr& node : cache(api::kNodes).all())
      if (has_snapshot_message(*node, (after ? after : before)->meta().uid)) enqueue(kNode, node->key());
  });
  cache(api::kPersistentVolumeClaims).add_handler([this, snapshots](auto& before, auto& after) {
    const api::Object& claim = after ? *after : *before;
    if (needs_snapshot_controller(claim)) enqueue(kClaim, claim.key());
    for (const std::string& source : snapshot_of_claim(claim)) enqueue(kSnapshot, source);
    enqueue_indexed(kSnapshot, snapshots, kBySource, claim.key());
  });
  cache(api::kPersistentVolumes).add_handler([this](auto&, auto& after) {
    if (after && !source_of_volume(*after).empty()) enqueue(kClaim, api::storage::Volume(after).claim);
  });
  cache(api::kNodes).add_handler([this](auto& before, auto& after) {
    if (!before || !after || inventory_of_node(before) != inventory_of_node(after))
      enqueue_indexed(kContent, api::volume_snapshot::contents_gvr(), kByHost, (after ? after : before)->key());
    if (after && has_snapshot_message(*after)) enqueue(kNode, after->key());
  });
}

void SnapshotController::start() { queue_.start(); }

void SnapshotController::stop() {
  queue_.stop();
  events_.stop();
}

void SnapshotController::enqueue_indexed(Kind kind, const api::Gvr& gvr, const char* index, const std::string& value) {
  for (const api::ObjectPtr& object : cache(gvr).by_index(index, value)) enqueue(kind, object->key());
}

Result<client::Outcome> SnapshotController::reconcile(const client::Key& key) {
  const char kind = key[0];
  if (kind == kClasses) {
    TRY(make_classes());
    return Outcome{};
  }
  const api::Gvr gvr = kind == kSnapshot  ? api::volume_snapshot::snapshots_gvr()
                       : kind == kContent ? api::volume_snapshot::contents_gvr()
                       : kind == kClaim   ? api::kPersistentVolumeClaims
                                          : api::kNodes;
  Json object = TRY(read(gvr, key.substr(1)));
  if (object.is_null()) return Outcome{};
  if (kind == kSnapshot) return keep_snapshot(std::move(object));
  if (kind == kContent) return keep_content(std::move(object));
  if (kind == kClaim) return keep_claim(std::move(object));
  TRY(clean_node(object));
  return Outcome{};
}

// References are not validated, so a key may be no name at all.
Result<Json> SnapshotController::read(const api::Gvr& gvr, const std::string& key) {
  const auto [ns, name] = api::split_key(key);
  const bool is_namespaced = gvr == api::kPersistentVolumeClaims || gvr == api::volume_snapshot::snapshots_gvr();
  if (!is_dns_subdomain(name) || ns.empty() == is_namespaced) return Json();
  const auto found = context_.client.get(gvr, ns, name);
  if (found) return (*found)->json();
  return found.error().is(Reason::kNotFound) ? Result<Json>(Json()) : found.error();
}

Status SnapshotController::set_finalizer(const api::Gvr& gvr, Json& object, const char* finalizer, bool present) {
  if (has_finalizer(object, finalizer) == present) return {};
  std::vector<std::string> finalizers = json::strings(object["metadata"]["finalizers"]);
  if (present) finalizers.emplace_back(finalizer);
  else std::erase(finalizers, finalizer);
  object["metadata"]["finalizers"] = finalizers;
  object = TRY(context_.client.update(gvr, json::str(object, {"metadata", "namespace"}), object))->json();
  return {};
}

Status SnapshotController::set_status(const api::Gvr& gvr, Json object, Json status) {
  if (json::find(object, "status") == status) return {};
  object["status"] = std::move(status);
  const std::string ns = json::str(object, {"metadata", "namespace"});
  TRY(context_.client.update_status(gvr, ns, std::move(object)));
  return {};
}

bool SnapshotController::tell(const Json& object, const char* type, const char* reason, const std::string& message) {
  const api::Meta meta = api::parse_meta(object);
  if (told_.size() >= kMostToldOfSnapshots) told_.clear();
  if (std::exchange(told_[meta.uid], message) == message) return false;
  events_.record({json::str(object, "apiVersion"), json::str(object, "kind"), meta.ns, meta.name, meta.uid, "", ""},
                 type, reason, message);
  return true;
}

// So that a snapshot can name the class of its claim. None is a default, which would displace the administrator's.
Status SnapshotController::make_classes() {
  const api::Gvr gvr = api::volume_snapshot::classes_gvr();
  for (const auto& [name, driver] :
       {std::pair{"local-path", api::local_path::kProvisioner}, std::pair{"replicated", api::local_path::kProvisioner},
        std::pair{api::replication::kClass, api::replication::kDriver}}) {
    if (cache(gvr).get(name)) continue;
    const auto made = context_.client.create(gvr, "",
                                             {{"apiVersion", gvr.api_version()},
                                              {"kind", "VolumeSnapshotClass"},
                                              {"metadata", {{"name", name}}},
                                              {"driver", driver},
                                              {"deletionPolicy", "Delete"}});
    if (!made && !made.error().is(Reason::kAlreadyExists)) return made.error();
  }
  return {};
}

// The status is not consulted: whoever can write it could name the content of another snapshot.
std::string SnapshotController::content_name_of(const Json& snapshot) {
  return json::str(snapshot, {"spec", "source", "volumeSnapshotContentName"},
                   "snapcontent-" + json::str(snapshot, {"metadata", "uid"}));
}

}  // namespace skerry::controllers
