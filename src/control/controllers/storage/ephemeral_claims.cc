#include "control/controllers/storage/ephemeral_claims.h"

#include "control/controllers/object_util.h"

namespace skerry::controllers {
namespace {

Json ephemeral_claim_of(const api::Object& pod, const api::storage::PodClaim& wanted) {
  Json claim = {{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}};
  claim["metadata"] = {{"name", wanted.name},
                       {"ownerReferences", Json::array({controller_reference("v1", "Pod", pod.meta())})}};
  const Json value = pod.json();
  for (const Json& volume : json::list_of(json::find(value, "spec"), "volumes")) {
    if (json::str(volume, "name") != wanted.volume) continue;
    const Json& from = json::find(volume, {"ephemeral", "volumeClaimTemplate"});
    claim["spec"] = json::find(from, "spec");
    for (const char* key : {"labels", "annotations"})
      if (const Json& given = json::find(from, {"metadata", key}); !given.is_null()) claim["metadata"][key] = given;
  }
  return claim;
}

}  // namespace

EphemeralClaims::EphemeralClaims(Context& context)
    : Part(context, "ephemeral-volume", 2), events_(context.client, context.executor, "ephemeral_volume") {
  client::Cache& pods = cache(api::kPods);
  pods.add_index(api::storage::kByClaim, api::storage::claim_keys_of_pod);
  pods.add_handler([this](auto& before, auto& after) {
    const bool is_new = after && (!before || before->meta().uid != after->meta().uid);
    if (is_new && !api::storage::claims_of_pod(*after).empty()) queue_.enqueue(after->key());
  });
  cache(api::kPersistentVolumeClaims).add_handler([this, &pods](auto& before, auto& after) {
    if (before && after) return;
    for (auto& pod : pods.by_index(api::storage::kByClaim, (after ? after : before)->key())) queue_.enqueue(pod->key());
  });
}

Result<Outcome> EphemeralClaims::reconcile(const Key& key) {
  const api::ObjectPtr pod = cache(api::kPods).get(key);
  if (!pod || pod->meta().deleting) return Outcome{};
  for (const auto& wanted : api::storage::claims_of_pod(*pod)) {
    const Status provided = wanted.ephemeral ? provide(*pod, wanted) : Status();
    if (provided) continue;
    events_.record(client::reference_to(api::kPods, "Pod", *pod), "Warning", "FailedBinding",
                   "ephemeral volume " + wanted.volume + ": " + provided.error().message);
    return provided.error();
  }
  return Outcome{};
}

Status EphemeralClaims::provide(const api::Object& pod, const api::storage::PodClaim& wanted) {
  if (auto there = cache(api::kPersistentVolumeClaims).get(api::make_key(pod.meta().ns, wanted.name))) {
    const std::string why = api::storage::not_made_for(pod.meta(), there->meta());
    return why.empty() ? Status() : Error(Reason::kAlreadyExists, why);
  }
  const auto made = client().create(api::kPersistentVolumeClaims, pod.meta().ns, ephemeral_claim_of(pod, wanted));
  if (made || made.error().is(Reason::kAlreadyExists) || is_namespace_terminating(made.error())) return {};
  return Error(made.error().reason, "create PVC " + wanted.name + ": " + made.error().message);
}

}  // namespace skerry::controllers
