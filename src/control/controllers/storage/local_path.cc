#include "control/controllers/storage/local_path.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "control/controllers/storage/data_source.h"
#include "control/controllers/storage/local_path_plan.h"
#include "kube/api/local_path.h"
#include "kube/api/view.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr const char* kLocalClassKey = "class";  // no claim's: those have a namespace
constexpr const char* kUnboundOnNode = "local-path-unbound";
constexpr const char* kMarksDefaultClass = "storageclass.kubernetes.io/is-default-class";

std::vector<std::string> node_of_unbound(const api::Object& object) {
  const Json volume = object.json();
  std::string node = api::local_path::node_of(volume);
  if (node.empty() || json::str(volume, {"status", "phase"}) == "Bound") return {};
  return {std::move(node)};
}

Status annotate_object(client::Client& client, const api::Gvr& gvr, const api::Meta& object, Json annotations) {
  auto patched = client.patch(gvr, object.ns, object.name, api::PatchType::kMerge,
                              {{"metadata", {{"uid", object.uid}, {"annotations", std::move(annotations)}}}});
  return patched ? Status() : ignore_not_found(patched.error());
}

}  // namespace

LocalPathProvisioner::LocalPathProvisioner(Context& context)
    : Part(context, "local-path", 4), events_(context.client, context.executor, api::local_path::kProvisioner) {
  enqueue_all_of(api::kPersistentVolumeClaims, false);
  cache(api::kPersistentVolumes).add_handler([this](auto& before, auto& after) {
    if (before) return;
    if (const api::storage::Volume volume(after); !volume.claim.empty()) queue_.enqueue(volume.claim);
  });
  cache(api::storage::kClasses);
  cache(api::kNodes);
  queue_.enqueue(kLocalClassKey);
}

Result<Outcome> LocalPathProvisioner::reconcile(const Key& key) {
  if (key == kLocalClassKey) {
    TRY(make_class());
  } else if (const api::ObjectPtr object = cache(api::kPersistentVolumeClaims).get(key);
             object && !object->meta().deleting) {
    const api::storage::Claim claim(object);
    TRY(claim.volume.empty() ? provision(claim) : follow(claim));
  }
  return Outcome{};
}

Status LocalPathProvisioner::make_class() {
  Json made = local_path_class();
  client::Cache& classes = cache(api::storage::kClasses);
  if (classes.get(json::str(made, {"metadata", "name"}))) return {};
  // Of several defaults the newest counts, and this one must not take the place of the administrator's.
  if (std::ranges::none_of(classes.all(), [](auto& c) { return annotation(c->json(), kMarksDefaultClass) == "true"; }))
    made["metadata"]["annotations"][kMarksDefaultClass] = "true";
  auto created = client().create(api::storage::kClasses, "", std::move(made));
  return created || created.error().is(Reason::kAlreadyExists) ? Status() : created.error();
}

Status LocalPathProvisioner::provision(const api::storage::Claim& claim) {
  const Json value = claim.object->json();
  if (annotation(value, api::storage::kProvisioner) != api::local_path::kProvisioner) return {};
  const api::ObjectPtr of_class = cache(api::storage::kClasses).get(claim.terms.storage_class);
  if (!of_class) return Error(Reason::kNotFound, "storageclass " + in_quotes(claim.terms.storage_class) + " not found");
  const api::storage::Class terms(*of_class);
  if (terms.provisioner != api::local_path::kProvisioner || (terms.waits_for_pod && claim.selected_node.empty()))
    return {};
  const api::ObjectPtr node = cache(api::kNodes).get(claim.selected_node);
  if (!node && !claim.selected_node.empty())  // the scheduler chooses another
    return annotate_object(client(), api::kPersistentVolumeClaims, claim.meta(),
                           {{api::storage::kSelectedNode, nullptr}});

  auto volume = local_path_volume(value, of_class->json(), node ? node->json() : Json());
  if (volume) {
    const Result<DataSource> source = resolve_data_source(client(), value);
    if (!source) volume = source.error();
    else if (!source->node.empty() && source->node != claim.selected_node) return {};  // It is about to be selected.
    else (*volume)["metadata"]["annotations"].update(source->annotations);
  }
  auto made = volume ? client().create(api::kPersistentVolumes, "", std::move(*volume)) : volume.error();
  if (made) tell(claim, "Normal", "ProvisioningSucceeded", "Successfully provisioned volume " + (*made)->meta().name);
  if (made || made.error().is(Reason::kAlreadyExists)) return {};
  tell(claim, "Warning", "ProvisioningFailed",
       "failed to provision volume with StorageClass " + in_quotes(claim.terms.storage_class) + ": " +
           made.error().message);
  return made.error();
}

// A bound claim says where its data lies, and its volume is as large as it asks for. The rest is the node's.
Status LocalPathProvisioner::follow(const api::storage::Claim& claim) {
  const api::ObjectPtr object = cache(api::kPersistentVolumes).get(claim.volume);
  if (!object || claim.phase != "Bound") return {};
  const api::storage::Volume bound(object);
  Json volume = object->json(), value = claim.object->json();
  const std::string node = api::local_path::node_of(volume);
  if (node.empty() || !bound.is_for(claim)) return {};
  const std::string where = node + ":" + json::str(volume, {"spec", "local", "path"});
  // An annotation that was removed stays away, because Terraform would remove it again with every plan.
  const std::string shown = annotation(value, api::local_path::kData);
  const bool was_shown = annotation(volume, api::local_path::kDataShownOn) == claim.meta().uid;
  if (shown != where && !(shown.empty() && was_shown))
    return annotate_object(client(), api::kPersistentVolumeClaims, claim.meta(), {{api::local_path::kData, where}});
  if (!was_shown)
    TRY(annotate_object(client(), api::kPersistentVolumes, object->meta(),
                        {{api::local_path::kDataShownOn, claim.meta().uid}}));

  Json& status = value["status"];
  if (claim.terms.size <=
      std::max(bound.terms.size, api::Quantity::from_json(json::find(status, {"capacity", "storage"}))))
    return {};
  volume["spec"]["capacity"]["storage"] = status["allocatedResources"]["storage"] = claim.terms.size.to_string();
  status["allocatedResourceStatuses"]["storage"] = "NodeResizePending";
  set_condition(status["conditions"], "FileSystemResizePending", "True", "",
                "Waiting for user to (re-)start a pod to finish file system resize of volume on node.", now_text());
  // In this order: the node takes the condition away as soon as it has seen the volume.
  TRY(client().update_status(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value)));
  TRY(client().update(api::kPersistentVolumes, "", std::move(volume)));
  tell(claim, "Normal", "FileSystemResizeRequired", "Require file system resize of volume on node");
  return {};
}

void LocalPathProvisioner::tell(const api::storage::Claim& claim, const char* type, const char* reason,
                                const std::string& message) {
  events_.record(client::reference_to(api::kPersistentVolumeClaims, "PersistentVolumeClaim", *claim.object), type,
                 reason, message);
}

LocalPathReclaimer::LocalPathReclaimer(Context& context)
    : Part(context, "local-path-reclaim"), events_(context.client, context.executor, api::local_path::kProvisioner) {
  client::Cache& volumes = cache(api::kPersistentVolumes);
  const auto look_at = [this](const api::ObjectPtr& volume) {
    if (!volume) return;
    for (const std::string& node : node_of_unbound(*volume)) queue_.enqueue(node);
  };
  volumes.add_index(kUnboundOnNode, node_of_unbound);
  volumes.add_handler([look_at](auto& before, auto& after) {
    look_at(before);
    look_at(after);
  });
  cache(api::kPersistentVolumeClaims).add_handler([look_at, &volumes](auto& before, auto& after) {
    if (!before || (after && after->meta().uid == before->meta().uid)) return;
    look_at(volumes.get(json::str(before->json(), {"spec", "volumeName"}, "pvc-" + before->meta().uid)));
  });
  cache(api::kNodes).add_handler([this](auto& before, auto& after) {
    const auto asked = [](auto& node) {
      return api::annotations_in(*node).has_key_with_prefix(api::local_path::kReclaim);
    };
    if (!before || !after || asked(before) || asked(after)) queue_.enqueue((after ? after : before)->key());
  });
}

Result<Outcome> LocalPathReclaimer::reconcile(const Key& name) {
  std::vector<Json> volumes;
  for (const api::ObjectPtr& object : cache(api::kPersistentVolumes).by_index(kUnboundOnNode, name)) {
    const api::storage::Volume volume(object);
    const api::ObjectPtr claim = cache(api::kPersistentVolumeClaims).get(volume.claim);
    if (!claim || claim->meta().uid != volume.claim_uid) volumes.push_back(object->json());
  }
  const api::ObjectPtr node = cache(api::kNodes).get(name);
  ReclaimPlan plan = plan_reclaim(node ? node->json() : Json(), volumes);
  if (!plan.annotations.empty()) TRY(annotate_object(client(), api::kNodes, node->meta(), std::move(plan.annotations)));
  for (Json& volume : plan.finished) TRY(ignore_not_found(remove(std::move(volume))));
  for (const Json& volume : plan.stranded)
    events_.record(
        client::reference_to(api::kPersistentVolumes, "PersistentVolume", *api::Object::from_json(volume)), "Warning",
        "VolumeFailedDelete",
        "node " + in_quotes(name) +
            " is not in the cluster: the data is deleted when it joins again. If it never will, delete this volume");
  return Outcome{};
}

Status LocalPathReclaimer::remove(Json volume) {
  const api::Meta meta = api::parse_meta(volume);
  std::vector<std::string> finalizers = json::strings(volume["metadata"]["finalizers"]);
  if (std::erase(finalizers, kLocalPathFinalizer) > 0) {
    volume["metadata"]["finalizers"] = finalizers;
    TRY(client().update(api::kPersistentVolumes, "", std::move(volume)));
  }
  api::Options same;
  same.precondition_uid = meta.uid;
  return meta.deleting ? Status() : client().remove(api::kPersistentVolumes, "", meta.name, same);
}

}  // namespace skerry::controllers
