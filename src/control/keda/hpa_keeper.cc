#include "control/keda/hpa_keeper.h"

#include "control/controllers/autoscaling/metric_reader.h"
#include "control/controllers/object_util.h"
#include "control/keda/plan.h"

namespace skerry::keda {
namespace {

bool is_hpa_of(const api::Meta& hpa, const api::Meta& owner) {
  return hpa.controller() != nullptr && hpa.controller()->uid == owner.uid;
}

// The HPA of an earlier ScaledObject of this name is left after a restore, or until it has been collected.
bool may_take_over(const api::Meta& hpa, const api::Meta& owner, const Json& scaled_object) {
  if (const api::OwnerReference* controller = hpa.controller())
    return controller->kind == "ScaledObject" && controller->name == owner.name;
  return controllers::annotation(scaled_object, "scaledobject.keda.sh/transfer-hpa-ownership") == "true";
}

bool competes_for(const Json& hpa, const Json& target) {
  return is_same_target(json::find(hpa, {"spec", "scaleTargetRef"}), target) &&
         controllers::annotation(hpa, "validations.keda.sh/hpa-ownership") != "false";
}

}  // namespace

Result<api::ObjectPtr> HpaKeeper::keep(const Spec& spec, const api::Meta& owner, const Json& scaled_object,
                                       Applied& applied) {
  const api::Gvr gvr = controllers::autoscalers_gvr();
  const api::List all = TRY(client_.list(gvr, owner.ns));
  api::ObjectPtr existing;
  for (const api::ObjectPtr& hpa : all.items) {
    const api::Meta& meta = hpa->meta();
    if (meta.name == spec.hpa_name && may_take_over(meta, owner, scaled_object)) existing = hpa;
    else if (is_hpa_of(meta, owner)) TRY(remove(meta));
    else if (meta.name == spec.hpa_name)
      return Error(Reason::kInvalid, "spec.advanced.horizontalPodAutoscalerConfig.name: the HPA " + meta.name +
                                         " already exists and does not belong to this ScaledObject");
    else if (competes_for(hpa->json(), spec.target))
      return Error(Reason::kInvalid, "spec.scaleTargetRef: the HPA " + meta.name + " already scales it");
  }

  const Json wanted = hpa_of(spec, owner);
  Json next = wanted;
  if (existing) {
    next = existing->json();
    if (applied.sent == wanted && applied.spec == next["spec"] && is_hpa_of(existing->meta(), owner)) return existing;
    next["spec"] = wanted["spec"];
    next["metadata"]["labels"].update(wanted["metadata"]["labels"]);
    next["metadata"]["ownerReferences"] = wanted["metadata"]["ownerReferences"];
  }
  auto written =
      existing ? client_.update(gvr, owner.ns, std::move(next)) : client_.create(gvr, owner.ns, std::move(next));
  if (!written)
    return Error(written.error().reason,
                 "spec.advanced.horizontalPodAutoscalerConfig: cannot write the HPA: " + written.error().message);
  applied = {wanted, json::find((*written)->json(), "spec")};
  return written;
}

Status HpaKeeper::remove_all(const api::Meta& owner) {
  const api::List all = TRY(client_.list(controllers::autoscalers_gvr(), owner.ns));
  for (const api::ObjectPtr& hpa : all.items)
    if (is_hpa_of(hpa->meta(), owner)) TRY(remove(hpa->meta()));
  return {};
}

Status HpaKeeper::remove(const api::Meta& hpa) {
  api::Options only_this;
  only_this.precondition_uid = hpa.uid;
  return controllers::ignore_not_found(client_.remove(controllers::autoscalers_gvr(), hpa.ns, hpa.name, only_this));
}

}  // namespace skerry::keda
