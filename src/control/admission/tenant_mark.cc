#include "control/admission/tenant_mark.h"

#include "kube/client/tenant_calls.h"

namespace skerry::admission {
namespace {

bool names_urls(const api::Gvr& gvr) {
  if (gvr.group == "argoproj.io")
    return gvr.resource == "rollouts" || gvr.resource == "analysisruns" || gvr.resource.ends_with("analysistemplates");
  return (gvr.group == "skerry.io" && gvr.resource == "sources") ||
         (gvr.group == "keda.sh" && gvr.resource == "scaledobjects") ||
         (gvr.group == "monitoring.coreos.com" &&
          (gvr.resource == "servicemonitors" || gvr.resource == "podmonitors")) ||
         (gvr.group == "helm.cattle.io" && gvr.resource == "helmcharts");
}

class TenantMark final : public Plugin {
 public:
  explicit TenantMark(const auth::Authorizer& authorizer) : authorizer_(authorizer) {}
  std::string_view name() const override { return "TenantMark"; }

  Status mutate(Attempt& attempt, Json& object) override {
    if (!names_urls(attempt.request.gvr) || !attempt.request.subresource.empty()) return {};
    if (client::is_written_by_tenant(object) || (attempt.existing && !may_change_urls(*attempt.existing, object)))
      return {};
    if (keeps_mark(attempt, object) || !TRY(reaches_all_services(attempt.request.user)))
      object["metadata"]["annotations"][client::kWrittenByTenant] = "true";
    return {};
  }

 private:
  // A Source that a controller derives from another object follows that object's mark.
  static bool keeps_mark(const Attempt& attempt, const Json& object) {
    return attempt.existing && client::is_written_by_tenant(*attempt.existing) && is_apply(attempt, object) &&
           !(attempt.request.gvr.resource == "sources" && attempt.request.user.name.starts_with("system:skerry-"));
  }

  // A Rollout's labels and annotations can be arguments of its analyses. Removing the mark is such a change, too.
  static bool may_change_urls(const Json& before, const Json& after) {
    const auto differs = [&](std::initializer_list<std::string_view> path) {
      return json::find(before, path) != json::find(after, path);
    };
    return client::is_written_by_tenant(before) || differs({"spec"}) ||
           (json::str(after, "kind") == "Rollout" &&
            (differs({"metadata", "labels"}) || differs({"metadata", "annotations"})));
  }

  Result<bool> reaches_all_services(const api::UserInfo& user) const {
    auth::Attributes asked;
    asked.user = user;
    asked.verb = "create";
    asked.resource = "services";
    asked.subresource = "proxy";
    const auth::Decision decision = authorizer_.authorize(asked);
    if (decision.failure) return *decision.failure;
    return decision.allowed();
  }

  const auth::Authorizer& authorizer_;
};

}  // namespace

bool is_apply(const Attempt& attempt, const Json& object) {
  const auto last_applied = [](const Json& one) {
    return json::str(one, {"metadata", "annotations", "kubectl.kubernetes.io/last-applied-configuration"});
  };
  return attempt.request.verb == api::Verb::kPatch && (attempt.request.patch_type == api::PatchType::kApply ||
                                                       last_applied(*attempt.existing) != last_applied(object));
}

std::unique_ptr<Plugin> make_tenant_mark(const auth::Authorizer& authorizer) {
  return std::make_unique<TenantMark>(authorizer);
}

}  // namespace skerry::admission
