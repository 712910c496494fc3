#include "control/controllers/storage/binder.h"

#include "control/controllers/object_util.h"
#include "kube/api/default_class.h"
#include "kube/api/pod.h"

namespace skerry::controllers {
namespace {

constexpr const char* kClaimsByVolume = "volume";
constexpr std::chrono::minutes kTellWhyPending{50};  // events are kept for an hour
constexpr seconds kPodSeemsStuck{15};

}  // namespace

VolumeBinder::VolumeBinder(Context& context)
    : Part(context, "persistentvolume-binder"),
      claims_(cache(api::kPersistentVolumeClaims)),
      volumes_(cache(api::kPersistentVolumes)),
      classes_(cache(api::storage::kClasses)),
      pods_(cache(api::kPods)),
      events_(context.client, context.executor, "persistentvolume-controller") {
  volumes_.add_index(api::storage::kByClaim, api::storage::claim_of_volume);
  pods_.add_index(api::storage::kByClaim, api::storage::claim_keys_of_pod);
  claims_.add_index(kClaimsByVolume, [](const api::Object& claim) -> std::vector<std::string> {
    const std::string volume = json::str(claim.json(), {"spec", "volumeName"});
    return {volume.empty() ? api::storage::kFree : volume};
  });
  claims_.add_handler([this](auto& before, auto& after) {
    const Key key = (after ? after : before)->key();
    queue_.enqueue(key);
    for (auto& volume : volumes_.by_index(api::storage::kByClaim, key)) queue_.enqueue(volume->key());
  });
  volumes_.add_handler([this](auto& before, auto& after) { on_volume(after ? *after : *before); });
  classes_.add_handler([this](auto&, auto&) { enqueue_claims_of(api::storage::kFree); });
  pods_.add_handler([this](auto& before, auto& after) {
    if (before) return;
    for (auto& key : api::storage::claim_keys_of_pod(*after)) queue_.enqueue_after(key, kPodSeemsStuck);
  });
}

void VolumeBinder::on_volume(const api::Object& volume) {
  queue_.enqueue(volume.key());
  enqueue_claims_of(volume.key());
  const Key claim = api::storage::claim_of_volume(volume)[0];
  if (claim == api::storage::kFree) enqueue_claims_of(api::storage::kFree);
  else queue_.enqueue(claim);
}

void VolumeBinder::enqueue_claims_of(const std::string& volume) {
  for (auto& claim : claims_.by_index(kClaimsByVolume, volume)) queue_.enqueue(claim->key());
}

Result<api::ObjectPtr> VolumeBinder::read(const api::Gvr& gvr, const Key& key) {
  const auto [ns, name] = api::split_key(key);
  // References are not validated.
  if (name.empty() || ns.empty() == (gvr == api::kPersistentVolumeClaims)) return api::ObjectPtr();
  auto found = client().get(gvr, ns, name);
  if (!found && found.error().is(Reason::kNotFound)) return api::ObjectPtr();
  return found;
}

Result<Outcome> VolumeBinder::reconcile(const Key& key) {
  const bool is_claim = key.find('/') != key.npos;
  const api::ObjectPtr object = TRY(read(is_claim ? api::kPersistentVolumeClaims : api::kPersistentVolumes, key));
  if (object && is_claim) return keep_claim(api::storage::Claim(object));
  if (object) TRY(keep_volume(api::storage::Volume(object)));
  return Outcome{};
}

Result<AroundClaim> VolumeBinder::look_around(const api::storage::Claim& claim) {
  AroundClaim around;
  if (!claim.volume.empty()) {
    if (auto volume = TRY(read(api::kPersistentVolumes, claim.volume))) around.volumes.emplace_back(volume);
    return around;
  }
  if (volumes_.revision() < last_given_) return Error(Reason::kConflict, "the cache of volumes is behind");
  for (const std::string& owner : {claim.key, std::string(api::storage::kFree)})
    for (auto& volume : volumes_.by_index(api::storage::kByClaim, owner)) around.volumes.emplace_back(volume);
  // From the server, too: of a class that is missed it is not known that its claims wait for their pods.
  if (auto found = TRY(read(api::storage::kClasses, claim.terms.storage_class))) around.storage_class.emplace(*found);
  if (!claim.names_class) around.default_class = api::default_storage_class(classes_.all());
  for (auto& pod : pods_.by_index(api::storage::kByClaim, claim.key))
    if (api::node_of_pod(*pod).empty()) around.unscheduled_pods.push_back(pod->meta().name);
    else around.placed_pod = pod->meta().name;
  return around;
}

Result<Outcome> VolumeBinder::keep_claim(const api::storage::Claim& claim) {
  const AroundClaim around = TRY(look_around(claim));
  const ClaimStep step = next_for_claim(claim, around);
  const api::Gvr& gvr = api::kPersistentVolumeClaims;
  Json value = claim.object->json();
  switch (step.kind) {
    case ClaimStep::kBind:
      TRY(bind(claim, *step.volume));
      break;
    case ClaimStep::kTakeClass:
      value["spec"]["storageClassName"] = around.default_class;
      TRY(client().update(gvr, claim.meta().ns, std::move(value)));
      break;
    case ClaimStep::kProvision:
      if (annotation(value, api::storage::kProvisioner) == around.storage_class->provisioner) break;
      for (const char* key : {api::storage::kProvisioner, api::storage::kOlderProvisioner})
        value["metadata"]["annotations"][key] = around.storage_class->provisioner;
      TRY(client().update(gvr, claim.meta().ns, std::move(value)));
      break;
    case ClaimStep::kWait:
    case ClaimStep::kLose: {
      Json status = json::find(value, "status");
      status["phase"] = step.kind == ClaimStep::kLose ? "Lost" : "Pending";
      for (const char* key : {"accessModes", "capacity", "currentVolumeAttributesClassName"}) status.erase(key);
      TRY(write_status(client(), gvr, std::move(value), std::move(status), {}));
    }
  }
  tell(gvr, "PersistentVolumeClaim", *claim.object, step.event);
  return step.event.reason.empty() ? Outcome{} : Outcome{kTellWhyPending};
}

Status VolumeBinder::bind(const api::storage::Claim& claim, const api::storage::Volume& volume) {
  api::ObjectPtr given = volume.object;
  if (volume.claim_uid != claim.meta().uid) {
    given = TRY(client().update(api::kPersistentVolumes, "", api::storage::given_to(volume, claim)));
    last_given_ = given->meta().revision;
  }
  const Json of_volume = given->json();
  TRY(set_phase(of_volume, "Bound", ""));
  Json value = claim.object->json();
  if (Json bound = bound_claim(value, volume.meta().name); bound != value)
    value = TRY(client().update(api::kPersistentVolumeClaims, claim.meta().ns, std::move(bound)))->json();
  return write_status(client(), api::kPersistentVolumeClaims, value, bound_claim_status(value, of_volume), {});
}

Status VolumeBinder::keep_volume(const api::storage::Volume& volume) {
  std::optional<api::storage::Claim> claim;
  if (auto found = TRY(read(api::kPersistentVolumeClaims, volume.claim))) claim.emplace(found);
  const VolumeStep step = next_for_volume(volume, claim ? &*claim : nullptr);
  api::ObjectPtr object = volume.object;
  if (step.unbind) object = TRY(client().update(api::kPersistentVolumes, "", unbound_volume(volume)));
  TRY(set_phase(object->json(), step.phase, step.event.message));
  tell(api::kPersistentVolumes, "PersistentVolume", *object, step.event);
  return {};
}

Status VolumeBinder::set_phase(Json volume, const std::string& phase, const std::string& message) {
  Json& status = volume["status"];
  if (json::str(status, "phase") == phase) return {};
  status["phase"] = phase;
  status.erase("message");
  if (!message.empty()) status["message"] = message;
  TRY(client().update_status(api::kPersistentVolumes, "", std::move(volume)));
  return {};
}

void VolumeBinder::tell(const api::Gvr& gvr, std::string_view kind, const api::Object& about,
                        const BindingEvent& event) {
  if (!event.reason.empty())
    events_.record(client::reference_to(gvr, kind, about), event.type, event.reason, event.message);
}

}  // namespace skerry::controllers
