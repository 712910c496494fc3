#include "control/vpa/admission.h"

#include <algorithm>

#include "control/controllers/autoscaling/rank.h"
#include "control/vpa/sizing.h"
#include "kube/api/built_in_crd.h"
#include "kube/api/pod.h"
#include "kube/api/view.h"

namespace skerry::vpa {
namespace {

class Admission final : public admission::Plugin {
 public:
  explicit Admission(admission::Reader reader) : reader_(std::move(reader)) {}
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
      apply_changes(changes, pod);
      if (!changes.empty())
        pod["metadata"]["annotations"]["vpaUpdates"] =
            "Pod resources updated by " + json::str(autoscaler, {"metadata", "name"});
      break;
    }
    return {};
  }

 private:
  const admission::Reader reader_;
  const api::Gvr gvr_ = autoscalers_gvr();
};

}  // namespace

std::unique_ptr<admission::Plugin> make_admission(const admission::Reader& reader) {
  return std::make_unique<Admission>(reader);
}

}  // namespace skerry::vpa
