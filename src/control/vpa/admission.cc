#include "control/vpa/admission.h"

#include <algorithm>

#include "control/vpa/sizing.h"
#include "kube/api/built_in_crd.h"
#include "kube/api/pod.h"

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

    std::vector<Json> autoscalers;
    autoscalers.reserve(objects.size());
    for (const api::ObjectPtr& object : objects) autoscalers.push_back(object->json());
    std::ranges::sort(autoscalers, {}, rank_of);
    const api::Meta meta = api::parse_meta(pod);
    const auto find = [&](const api::Gvr& gvr, const std::string& owner) { return reader_.find(gvr, ns, owner); };
    for (const Json& autoscaler : autoscalers) {
      const Result<Spec> spec = Spec::parse(autoscaler);
      if (!spec || spec->mode == Mode::kOff || api::condition_is_true(autoscaler, kUnsupported) ||
          !spec->controls(meta, find))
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
