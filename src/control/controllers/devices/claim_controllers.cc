#include "control/controllers/devices/claim_controllers.h"

#include "control/controllers/object_util.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr const char* kByDeviceClaim = "device-claim";

// The keys of a pod's claims; of their templates, while they are not made.
std::vector<std::string> device_claim_keys(const api::Object& pod) {
  std::vector<std::string> keys;
  if (!api::may_claim_devices(pod)) return keys;
  for (const auto& claim : api::device_claims_of(pod.json()))
    keys.push_back(api::make_key(pod.meta().ns, claim.name.empty() ? claim.template_name : claim.name));
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

}  // namespace

PodDeviceClaims::PodDeviceClaims(Context& context)
    : Part(context, "resourceclaim-pods", 4), events_(context.client, context.executor, "resource_claim") {
  client::Cache& pods = cache(api::kPods);
  pods.add_index(kByDeviceClaim, device_claim_keys);
  pods.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
    if (after && api::may_claim_devices(*after)) queue_.enqueue(after->key());
  });
  for (const api::Gvr* gvr : {&api::kResourceClaims, &api::kResourceClaimTemplates})
    cache(*gvr).add_handler([this, &pods](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      for (const auto& pod : pods.by_index(kByDeviceClaim, (after ? after : before)->key())) queue_.enqueue(pod->key());
    });
}

Result<Outcome> PodDeviceClaims::reconcile(const Key& key) {
  const api::ObjectPtr object = cache(api::kPods).get(key);
  if (!object || object->meta().deleting) return Outcome{};
  const api::Meta& meta = object->meta();
  const Json pod = object->json();
  if (needs_no_devices(pod)) return Outcome{};
  Json made;
  for (const auto& wanted : api::device_claims_of(pod)) {
    if (wanted.template_name.empty() || cache(api::kResourceClaims).get(api::make_key(meta.ns, wanted.name))) {
      if (!json::str(pod, {"spec", "nodeName"}).empty()) TRY(reserve(meta, wanted));
      continue;
    }
    const auto name = make_claim(meta, wanted);
    if (!name) {
      if (is_namespace_terminating(name.error())) return Outcome{};
      events_.record(client::reference_to(api::kPods, "Pod", *object), "Warning", "FailedResourceClaimCreation",
                     "PodResourceClaim " + wanted.entry + ": " + name.error().message);
      return name.error();
    }
    if (*name != wanted.name) made.push_back({{"name", wanted.entry}, {"resourceClaimName", *name}});
  }
  if (made.is_null()) return Outcome{};
  Json patch = {{"metadata", {{"uid", meta.uid}}}, {"status", {{"resourceClaimStatuses", std::move(made)}}}};
  TRY(client().patch(api::kPods, meta.ns, meta.name, api::PatchType::kStrategic, std::move(patch), "status"));
  return Outcome{};
}

Result<std::string> PodDeviceClaims::make_claim(const api::Meta& pod, const api::PodDeviceClaim& wanted) {
  const auto from = client().get(api::kResourceClaimTemplates, pod.ns, wanted.template_name);
  if (!from)
    return Error(from.error().reason,
                 "resource claim template " + in_quotes(wanted.template_name) + ": " + from.error().message);
  Json claim = device_claim_from((*from)->json(), pod, wanted.entry);
  std::string name = json::str(claim, {"metadata", "name"});
  if (const auto there = client().get(api::kResourceClaims, pod.ns, name))
    TRY(api::check_claim_owner(wanted, (*there)->meta(), pod));
  else TRY(client().create(api::kResourceClaims, pod.ns, std::move(claim)));
  return name;
}

Status PodDeviceClaims::reserve(const api::Meta& pod, const api::PodDeviceClaim& wanted) {
  const api::ObjectPtr object = cache(api::kResourceClaims).get(api::make_key(pod.ns, wanted.name));
  if (!object || object->meta().deleting || !api::check_claim_owner(wanted, object->meta(), pod)) return {};
  Json claim = object->json();
  if (json::find(claim, {"status", "allocation"}).is_null() || api::is_reserved_for(claim, pod.uid)) return {};
  api::reserve_for(claim, pod);
  TRY(client().update_status(api::kResourceClaims, pod.ns, std::move(claim)));
  return {};
}

DeviceClaimRelease::DeviceClaimRelease(Context& context) : Part(context, "resourceclaim", 4) {
  enqueue_all_of(api::kResourceClaims, false);
  cache(api::kPods).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (!before || !api::may_claim_devices(*before)) return;
    if (after && after->meta().uid == before->meta().uid && !needs_no_devices(after->json())) return;
    for (const std::string& key : device_claim_keys(*before)) queue_.enqueue(key);
  });
}

Result<DeviceUser> DeviceClaimRelease::find_user(const std::string& ns, const std::string& name,
                                                 const std::string& uid) {
  api::ObjectPtr pod = cache(api::kPods).get(api::make_key(ns, name));
  if (!pod || pod->meta().uid != uid) {  // the cache may be behind whoever reserved
    auto now = client().get(api::kPods, ns, name);
    if (!now && !now.error().is(Reason::kNotFound)) return now.error();
    if (!now || (*now)->meta().uid != uid) return DeviceUser::kGone;
    pod = *now;
  }
  return needs_no_devices(pod->json()) ? DeviceUser::kDone : DeviceUser::kActive;
}

Result<Outcome> DeviceClaimRelease::reconcile(const Key& key) {
  using Kind = DeviceClaimStep::Kind;
  const api::ObjectPtr object = cache(api::kResourceClaims).get(key);
  if (!object) return Outcome{};
  const api::Meta& meta = object->meta();
  Status looked;
  const FindDeviceUser find = [&](const std::string& name, const std::string& uid) {
    const auto user = find_user(meta.ns, name, uid);
    if (!user) looked = user.error();
    return user ? *user : DeviceUser::kActive;
  };
  DeviceClaimStep step = plan_device_claim(object->json(), find, false);
  if (step.kind == Kind::kUpdateStatus) {
    const api::ObjectPtr written = TRY(client().update_status(api::kResourceClaims, meta.ns, std::move(step.claim)));
    step = plan_device_claim(written->json(), find, true);
  }
  if (step.kind == Kind::kUpdate) TRY(client().update(api::kResourceClaims, meta.ns, std::move(step.claim)));
  if (step.kind == Kind::kDelete) {
    api::Options options;
    options.precondition_uid = meta.uid;
    TRY(ignore_not_found(client().remove(api::kResourceClaims, meta.ns, meta.name, std::move(options))));
  }
  TRY(looked);
  return Outcome{};
}

}  // namespace skerry::controllers
