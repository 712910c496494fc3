#include "control/vpa/admission.h"

#include <algorithm>

#include "control/admission/limit_ranger.h"
#include "control/controllers/autoscaling/rank.h"
#include "control/vpa/sizing.h"
#include "kube/api/built_in_crd.h"
#include "kube/api/pod.h"
#include "kube/api/quota.h"
#include "kube/api/view.h"

namespace skerry::vpa {
namespace {

class Admission final : public admission::Plugin {
 public:
  Admission(admission::Reader reader, const Clock& clock) : reader_(std::move(reader)), clock_(clock) {}
  std::string_view name() const override { return "VerticalPodAutoscaler"; }

  Status mutate(admission::Attempt& attempt, Json& pod) override {
    if (!attempt.creates(api::kPods)) return {};
    const std::string& ns = attempt.request.ns;
    const std::vector<api::ObjectPtr> objects = reader_.list(gvr_, ns);
    if (objects.empty()) return {};
    const api::ObjectPtr definition = reader_.find(api::kCustomResourceDefinitions, "", gvr_.group_resource());
    if (!definition || !api::is_unchanged_built_in(definition->meta())) return {};

    const auto find = [&](const api::Gvr& gvr, const std::string& owner) { return reader_.find(gvr, ns, owner); };
    const std::vector<api::OwnerReference> owners = controllers_of(api::parse_meta(pod), find);
    std::vector<Json> autoscalers;
    for (const api::ObjectPtr& object : objects) {
      const json::View target = api::untyped_view(*object).member("spec").member("targetRef");
      if (std::ranges::count(owners, target.member("name").as<std::string>(), &api::OwnerReference::name) > 0)
        autoscalers.push_back(object->json());
    }
    std::ranges::sort(autoscalers, {}, controllers::rank_of);
    for (const Json& autoscaler : autoscalers) {
      const Result<Spec> spec = Spec::parse(autoscaler);
      if (!spec || spec->mode == Mode::kOff || api::condition_is_true(autoscaler, kUnsupported) ||
          !spec->controls(owners))
        continue;
      const auto changes =
          changes_for(pod, *spec, autoscaler, reader_.list(api::kLimitRanges, ns), Occasion::kCreation);
      if (!changes.empty()) resize(ns, pod, changes, json::str(autoscaler, {"metadata", "name"}));
      break;
    }
    return {};
  }

 private:
  // A pod of its template's size is better than none.
  void resize(const std::string& ns, Json& pod, const std::vector<Change>& changes, const std::string& by) const {
    Json original = pod["spec"];
    apply_changes(changes, pod);
    Status allowed = admission::check_limit_ranges(reader_.list(api::kLimitRanges, ns), pod);
    if (allowed) allowed = check_quotas(ns, pod);
    if (!allowed) pod["spec"] = std::move(original);
    pod["metadata"]["annotations"]["vpaUpdates"] =
        allowed ? "Pod resources updated by " + by
                : "Pod resources not updated by " + by + ": " + allowed.error().message;
  }

  Status check_quotas(const std::string& ns, const Json& pod) const {
    const std::vector<api::OwnerReference> owners = api::parse_meta(pod).owners;
    const int64_t now_s = std::chrono::floor<seconds>(clock_.now()).time_since_epoch().count();
    for (const api::ObjectPtr& object : reader_.list(api::kResourceQuotas, ns)) {
      const Json quota = object->json();
      const auto charge = [&](const Json* replaced) {
        return api::charge_quota(quota, {.resource = "pods", .before = replaced, .after = &pod, .now_s = now_s});
      };
      // The pod that this one replaces may still count, and the controller tries again when that is gone.
      const auto makes_room = [&](const api::ObjectPtr& other) {
        if (!other->meta().deleting || other->meta().owners != owners) return false;
        const Json leaving = other->json();
        return charge(&leaving).has_value();
      };
      const auto charged = charge(nullptr);
      if (!charged && std::ranges::none_of(reader_.list(api::kPods, ns), makes_room)) return charged.error();
    }
    return {};
  }

  const admission::Reader reader_;
  const Clock& clock_;
  const api::Gvr gvr_ = autoscalers_gvr();
};

}  // namespace

std::unique_ptr<admission::Plugin> make_admission(const admission::Reader& reader, const Clock& clock) {
  return std::make_unique<Admission>(reader, clock);
}

}  // namespace skerry::vpa
