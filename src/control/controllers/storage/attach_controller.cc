#include "control/controllers/storage/attach_controller.h"

#include <algorithm>

#include "control/controllers/indexes.h"
#include "control/controllers/object_util.h"
#include "control/controllers/pod_gc.h"
#include "kube/api/autonomy.h"
#include "kube/api/pod.h"
#include "kube/api/replication.h"
#include "kube/api/storage.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr const char *kByCsiName = "csi-name", *kByAttachedVolume = "attached-volume";

std::vector<std::string> csi_name_of(const api::Object& volume) {
  const Json source = json::find(volume.json(), {"spec", "csi"});
  if (source.is_null() || json::str(source, "driver") == api::replication::kDriver) return {};
  return {api::CsiVolume{json::str(source, "driver"), json::str(source, "volumeHandle")}.name()};
}

std::vector<std::string> csi_names_on(const api::Object& node) {
  const auto names = api::volumes_of_node(&node).attached;
  return {names.begin(), names.end()};
}

std::string volume_attached_by(const api::Object& attachment) {
  return json::str(attachment.json(), {"spec", "source", "persistentVolumeName"});
}

AttachFacts::Health health_for_volumes(const api::ObjectPtr& object) {
  using Health = AttachFacts::Health;
  if (!object) return Health::kGone;
  if (is_out_of_service(*object)) return Health::kOutOfService;
  const Json node = object->json();
  if (json::str(api::find_condition(node, "Ready"), "status") == "True") return Health::kReady;
  return api::autonomy_text(node).empty() ? Health::kNotReady : Health::kAutonomous;
}

AttachFacts::Attachment progress_of_attachment(const api::ObjectPtr& object) {
  using Attachment = AttachFacts::Attachment;
  if (!object) return Attachment::kNone;
  if (object->meta().deleting) return Attachment::kGoing;
  return json::boolean(object->json(), {"status", "attached"}) ? Attachment::kAttached : Attachment::kAsked;
}

}  // namespace

AttachController::AttachController(Context& context)
    : Part(context, "attach-detach"), events_(context.client, context.executor, "attachdetach-controller") {
  namespace storage = api::storage;
  client::Cache &volumes = cache(api::kPersistentVolumes), &pods = cache(api::kPods);
  volumes.add_index(kByCsiName, csi_name_of);
  volumes.add_index(storage::kByClaim, storage::claim_of_volume);
  pods.add_index(storage::kByClaim, storage::claim_keys_of_pod);
  index_pods_by_node(pods);
  cache(api::kNodes).add_index(kByCsiName, csi_names_on);
  cache(storage::kAttachments).add_index(kByAttachedVolume, [](auto& a) { return std::vector{volume_attached_by(a)}; });

  const auto on_change = [this](const api::Gvr& kind, std::function<void(const api::ObjectPtr&)> changed) {
    cache(kind).add_handler([changed](auto& before, auto& after) { changed(after ? after : before); });
  };
  const auto enqueue_pod = [this](const api::ObjectPtr& pod) {
    for (auto& claim : storage::claim_keys_of_pod(*pod)) enqueue_claim(claim);
  };
  on_change(api::kPods, enqueue_pod);
  on_change(api::kPersistentVolumes, [this](auto& volume) { enqueue_volume(volume); });
  on_change(api::kPersistentVolumeClaims, [this](auto& claim) { enqueue_claim(claim->key()); });
  on_change(storage::kAttachments, [this, &volumes](auto& a) { enqueue_volume(volumes.get(volume_attached_by(*a))); });
  on_change(storage::kCsiDrivers, [this, &volumes](auto&) {
    for (auto& volume : volumes.all()) enqueue_volume(volume);
  });
  cache(api::kNodes).add_handler([this, &pods, enqueue_pod](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (!before) std::ranges::for_each(pods_of_node(pods, after->meta().name), enqueue_pod);
    const auto had = api::volumes_of_node(before.get()), has = api::volumes_of_node(after.get());
    if (had == has && (has.in_use.empty() || health_for_volumes(before) == health_for_volumes(after))) return;
    for (auto* names : {&had.attached, &had.in_use, &has.attached})
      for (auto& name : *names) queue_.enqueue(name);
  });
}

void AttachController::enqueue_volume(const api::ObjectPtr& volume) {
  if (!volume) return;
  for (auto& name : csi_name_of(*volume)) queue_.enqueue(name);
}

void AttachController::enqueue_claim(const Key& claim) {
  for (auto& volume : cache(api::kPersistentVolumes).by_index(api::storage::kByClaim, claim)) enqueue_volume(volume);
}

Result<Outcome> AttachController::reconcile(const Key& key) {
  const auto volume = api::CsiVolume::named(key);
  if (volume.driver.empty()) return Outcome{};
  // Who does not see the attachment he has just made would give the volume to a second node.
  if (cache(api::storage::kAttachments).revision() < last_made_) return Outcome{milliseconds(10)};
  const Seen seen = observe(volume);
  const MonoTime now = clock().mono();
  auto since = std::move(unwanted_since_[key]);
  unwanted_since_.erase(key);
  std::map<std::string, AttachFacts> facts;
  for (auto& [node, site] : seen.sites) {
    AttachFacts& f = facts[node] = facts_of(key, node, site);
    if (!site.attachment) continue;
    if (!f.wanted) {
      const MonoTime began = unwanted_since_[key][node] = since.try_emplace(node, now).first->second;
      f.unwanted_for = std::chrono::floor<seconds>(now - began);
    }
    if (const auto why = json::str(site.attachment->json(), {"status", "attachError", "message"}); !why.empty())
      tell(site, "Warning", "FailedAttachVolume",
           "AttachVolume.Attach failed for volume " + in_quotes(site.volume_name) + " : " + why);
  }
  Result<Outcome> outcome = Outcome{};
  for (auto& [node, step] : plan_attachments(facts, seen.exclusive)) {
    if (step == AttachStep::kWaitForUnmount && facts[node].unwanted_for < kUnmountPatience)
      queue_.enqueue_after(key, kUnmountPatience - facts[node].unwanted_for);
    if (Status taken = take_step(seen, node, step); !taken) outcome = taken.error();
  }
  return outcome;
}

AttachController::Seen AttachController::observe(const api::CsiVolume& volume) {
  Seen seen{volume};
  const client::Cache& attachments = cache(api::storage::kAttachments);
  const auto driver = cache(api::storage::kCsiDrivers).get(volume.driver);
  const bool attachable = !driver || json::boolean(driver->json(), {"spec", "attachRequired"}, true);
  for (auto& object : cache(api::kPersistentVolumes).by_index(kByCsiName, volume.name())) {
    const auto modes = api::storage::Volume(object).terms.access_modes;
    if (std::ranges::none_of(modes, [](auto& mode) { return mode.ends_with("Many"); })) seen.exclusive = true;
    for (auto& attachment : attachments.by_index(kByAttachedVolume, object->meta().name))
      seen.sites.try_emplace(json::str(attachment->json(), {"spec", "nodeName"}));
    if (!attachable) continue;
    for (auto& pod : users_of(object)) {
      Site& site = seen.sites[api::node_of_pod(*pod)];
      site.pods.push_back(pod);
      site.volume_name = object->meta().name;
    }
  }
  // What a node lists and nobody has attached is left to it where no PersistentVolume is meant: it may list thousands.
  const bool known = !cache(api::kPersistentVolumes).by_index(kByCsiName, volume.name()).empty();
  for (auto& node : cache(api::kNodes).by_index(kByCsiName, volume.name()))
    if (known || attachments.get(volume.attachment(node->meta().name))) seen.sites.try_emplace(node->meta().name);
  for (auto& [node, site] : seen.sites) site.attachment = attachments.get(volume.attachment(node));
  return seen;
}

std::vector<api::ObjectPtr> AttachController::users_of(const api::ObjectPtr& object) {
  namespace storage = api::storage;
  const storage::Volume volume(object);
  const api::ObjectPtr claim = cache(api::kPersistentVolumeClaims).get(volume.claim);
  if (!claim || claim->meta().uid != volume.claim_uid || storage::Claim(claim).volume != volume.meta().name) return {};
  auto pods = cache(api::kPods).by_index(storage::kByClaim, volume.claim);
  std::erase_if(pods, [&](const api::ObjectPtr& pod) {
    const auto may_use = [&](const storage::PodClaim& named) {
      return named.name == claim->meta().name &&
             (!named.ephemeral || storage::not_made_for(pod->meta(), claim->meta()).empty());
    };
    return api::node_of_pod(*pod).empty() || api::is_pod_terminal(pod->json()) ||
           std::ranges::none_of(storage::claims_of_pod(*pod), may_use);
  });
  return pods;
}

AttachFacts AttachController::facts_of(const Key& key, const std::string& node, const Site& site) {
  const api::ObjectPtr object = cache(api::kNodes).get(node);
  const api::NodeVolumes volumes = api::volumes_of_node(object.get());
  return {.wanted = !site.pods.empty(),
          .attachment = progress_of_attachment(site.attachment),
          .listed = volumes.attached.contains(key),
          .in_use = volumes.in_use.contains(key),
          .node = health_for_volumes(object)};
}

Status AttachController::take_step(const Seen& seen, const std::string& node, AttachStep step) {
  const Site& site = seen.sites.at(node);
  const std::string key = seen.volume.name(), name = seen.volume.attachment(node);
  switch (step) {
    case AttachStep::kAttach: {
      const Json spec = {{"attacher", seen.volume.driver},
                         {"nodeName", node},
                         {"source", {{"persistentVolumeName", site.volume_name}}}};
      const Json attachment = {{"metadata", {{"name", name}}}, {"spec", spec}};
      last_made_ = TRY(client().create(api::storage::kAttachments, "", attachment))->meta().revision;
      break;
    }
    case AttachStep::kRefuse:
      tell_refusal(seen, site);
      break;
    case AttachStep::kList:
      TRY(write_listed(key, node, step));
      tell(site, "Normal", "SuccessfulAttachVolume",
           "AttachVolume.Attach succeeded for volume " + in_quotes(site.volume_name) + " ");
      break;
    case AttachStep::kUnlist:
      return ignore_not_found(write_listed(key, node, step));
    case AttachStep::kForceDetach:
      LOG_WARN("attach-detach", "taking " << key << " from node " << node << ", which has not unmounted it");
      [[fallthrough]];
    case AttachStep::kDetach:
      TRY(ignore_not_found(write_listed(key, node, step)));
      return ignore_not_found(client().remove(api::storage::kAttachments, "", name));
    case AttachStep::kWaitForUnmount:
      break;
  }
  return {};
}

Status AttachController::write_listed(const Key& key, const std::string& node, AttachStep step) {
  const api::ObjectPtr live = TRY(client().get(api::kNodes, "", node));
  const api::NodeVolumes volumes = api::volumes_of_node(live.get());
  const bool add = step == AttachStep::kList, listed = volumes.attached.contains(key);
  if ((add && listed) || (step == AttachStep::kDetach && volumes.in_use.contains(key)))
    return Error(Reason::kConflict, "the volumes of node " + node + " have changed");
  if (!add && !listed) return {};
  Json value = live->json(), entries = Json::array();
  for (auto& entry : json::list_of(value["status"], "volumesAttached"))
    if (json::str(entry, "name") != key) entries.push_back(entry);
  if (add) entries.push_back({{"name", key}, {"devicePath", ""}});
  value["status"]["volumesAttached"] = std::move(entries);
  (void)TRY(client().update_status(api::kNodes, "", std::move(value)));
  return {};
}

// Names no pod of another namespace.
void AttachController::tell_refusal(const Seen& seen, const Site& refused) {
  std::vector<std::string> holders;
  for (auto& [node, site] : seen.sites)
    for (auto& pod : site.pods)
      if (site.attachment && std::ranges::all_of(refused.pods, [&](auto& p) { return p->meta().ns == pod->meta().ns; }))
        holders.push_back(pod->meta().name);
  const std::string why = holders.empty()
                              ? "Volume is already exclusively attached to one node and can't be attached to another"
                              : "Volume is already used by pod(s) " + join(holders, ", ");
  tell(refused, "Warning", "FailedAttachVolume",
       "Multi-Attach error for volume " + in_quotes(refused.volume_name) + " " + why);
}

void AttachController::tell(const Site& site, const char* type, const char* reason, const std::string& message) {
  for (auto& pod : site.pods) events_.record(client::reference_to(api::kPods, "Pod", *pod), type, reason, message);
}

}  // namespace skerry::controllers
