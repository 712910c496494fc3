#include "control/controllers/storage/synchronous_provisioner.h"

#include <algorithm>
#include <utility>

#include "control/controllers/object_util.h"
#include "control/controllers/storage/synchronous_volume.h"
#include "kube/api/corev1.h"
#include "kube/api/replication_status.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr const char* kSynchronousClassKey = "class";  // The key of a claim always has a namespace.
constexpr const char* kResizeError = "ControllerResizeError";

}  // namespace

SynchronousProvisioner::SynchronousProvisioner(Context& context) : SynchronousPart(context, "synchronous") {
  enqueue_all_of(api::kPersistentVolumeClaims, false);
  volumes_.add_handler([this](auto& before, auto& after) {
    if (before || !may_have_record(after)) return;
    if (const api::storage::Volume volume(after); !volume.claim.empty()) queue_.enqueue(volume.claim);
  });
  nodes_.add_handler([this](auto& before, auto& after) {
    for (const api::ObjectPtr& volume : volumes_.by_index(kByCopy, (after ? after : before)->key()))
      if (const auto claim = claims_.get(api::storage::Volume(volume).claim);
          claim && api::condition_in(api::corev1::PersistentVolumeClaim(*claim), kResizeError))
        queue_.enqueue(claim->key());
  });
  queue_.enqueue(kSynchronousClassKey);
}

Result<Outcome> SynchronousProvisioner::reconcile(const Key& key) {
  if (key == kSynchronousClassKey) {
    TRY(create_class());
  } else if (const api::ObjectPtr object = claims_.get(key); object && !object->meta().deleting) {
    const api::storage::Claim claim(object);
    TRY(claim.volume.empty() ? provision(claim) : expand(claim));
  }
  return Outcome{};
}

Status SynchronousProvisioner::create_class() {
  if (classes_.get(api::replication::kClass)) return {};
  const auto created = client().create(api::storage::kClasses, "", synchronous_class());
  return created || created.error().is(Reason::kAlreadyExists) ? Status() : created.error();
}

Status SynchronousProvisioner::provision(const api::storage::Claim& claim) {
  Json value = claim.object->json();
  if (annotation(value, api::storage::kProvisioner) != api::replication::kDriver) return {};
  const std::string& class_name = claim.terms.storage_class;
  const api::ObjectPtr of_class = classes_.get(class_name);
  if (!of_class) return Error(Reason::kNotFound, "storageclass " + in_quotes(class_name) + " not found");
  const api::storage::Class terms(*of_class);
  if (terms.provisioner != api::replication::kDriver || (terms.waits_for_pod && claim.selected_node.empty()) ||
      volumes_.get(synchronous_volume_name(claim.meta())))
    return {};
  const Result<DataSource> source = resolve_data_source(client(), value);
  const api::ObjectPtr node = nodes_.get(claim.selected_node);
  const bool unfit = !claim.selected_node.empty() && !(node && api::replication::is_capable(*node));
  if (unfit && source && source->node != claim.selected_node) {
    value["metadata"]["annotations"].erase(api::storage::kSelectedNode);  // The scheduler selects another node.
    TRY(client().update(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value)));
    return {};
  }

  auto volume = [&]() -> Result<Json> {
    if (!source) return source.error();
    if (unfit)
      return Error(Reason::kInvalid,
                   "the data source is on node " + in_quotes(source->node) + ", which cannot hold synchronous volumes");
    return synchronous_volume(value, of_class->json(), claim.selected_node, copy_hosts(nodes_, {}, true),
                              placement(claim.key, class_name), *source);
  }();
  const auto made = volume ? client().create(api::kPersistentVolumes, "", std::move(*volume)) : volume.error();
  if (made)
    tell(*claim.object, "Normal", "ProvisioningSucceeded", "Successfully provisioned volume " + (*made)->meta().name);
  if (const std::string why = made ? lacks_space((*made)->json(), claim.terms.size.value()) : ""; !why.empty())
    tell(*claim.object, "Warning", "VolumeExceedsDisk", "A copy will fail before the volume is full, because " + why);
  if (made || made.error().is(Reason::kAlreadyExists)) return {};
  tell(*claim.object, "Warning", "ProvisioningFailed",
       "failed to provision volume with StorageClass " + in_quotes(class_name) + ": " + made.error().message);
  return made.error();
}

std::string SynchronousProvisioner::lacks_space(const Json& volume, int64_t bytes) const {
  const auto record = api::replication::record_of(volume);
  return record ? lack_of_space(*record, copy_hosts(nodes_, *record, false), bytes) : "";
}

Status SynchronousProvisioner::expand(const api::storage::Claim& claim) {
  const api::ObjectPtr object = volumes_.get(claim.volume);
  if (!may_have_record(object) || claim.phase != "Bound") return {};
  const api::storage::Volume bound(object);
  if (bound.csi_driver != api::replication::kDriver || !bound.is_for(claim)) return {};
  Json volume = object->json(), value = claim.object->json();
  // Backups recognize the claim by it. One that was bound to a retained volume has never been provisioned.
  if (annotation(value, api::storage::kProvisioner) != api::replication::kDriver) {
    value["metadata"]["annotations"][api::storage::kProvisioner] = api::replication::kDriver;
    TRY(client().update(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value)));
    return {};
  }
  Json& status = value["status"];
  if (claim.terms.size <=
      std::max(bound.terms.size, api::Quantity::from_json(json::find(status, {"capacity", "storage"}))))
    return {};
  if (claim.terms.size.value() > api::replication::kLargestVolume) {
    Json& state = status["allocatedResourceStatuses"]["storage"];
    if (std::exchange(state, "ControllerResizeInfeasible") == "ControllerResizeInfeasible") return {};
    TRY(client().update_status(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value)));
    tell(*claim.object, "Warning", "VolumeResizeFailed", "A synchronous volume can have at most 4Ti");
    return {};
  }
  if (const std::string why = lacks_space(volume, claim.terms.size.value() - bound.terms.size.value()); !why.empty()) {
    const std::string message = "The volume does not grow while " + why + ". Free some space, or request less";
    if (!set_condition(status["conditions"], kResizeError, "True", "VolumeExceedsDisk", message, now_text())) return {};
    TRY(client().update_status(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value)));
    tell(*claim.object, "Warning", "VolumeResizeFailed", message);
    return {};
  }
  remove_condition(status["conditions"], kResizeError);
  volume["spec"]["capacity"]["storage"] = status["allocatedResources"]["storage"] = claim.terms.size.to_string();
  status["allocatedResourceStatuses"]["storage"] = "NodeResizePending";
  set_condition(status["conditions"], "FileSystemResizePending", "True", "",
                "Waiting for user to (re-)start a pod to finish file system resize of volume on node.", now_text());
  // The claim comes first, because the node removes the condition as soon as it has seen the volume.
  TRY(client().update_status(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value)));
  TRY(client().update(api::kPersistentVolumes, "", std::move(volume)));
  tell(*claim.object, "Normal", "FileSystemResizeRequired", "Require file system resize of volume on node");
  return {};
}

}  // namespace skerry::controllers
