#include "control/admission/network_policies.h"

#include "kube/api/mesh.h"
#include "kube/api/network_policy.h"

namespace skerry::admission {
namespace {

class NetworkPolicyStamp final : public Plugin {
 public:
  explicit NetworkPolicyStamp(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "NetworkPolicyStamp"; }

  Status mutate(Attempt& attempt, Json& pod) override {
    if (!attempt.is(api::kPods)) return {};
    const auto stamp_of = [](const Json& p) {
      return json::str(p, {"metadata", "annotations", api::kPoliciesAnnotation});
    };
    const std::string stamp = attempt.existing ? stamp_of(*attempt.existing) : digest(attempt.request.ns);
    if (stamp == stamp_of(pod)) return {};
    Json& annotations = pod["metadata"]["annotations"];
    if (stamp.empty()) annotations.erase(api::kPoliciesAnnotation);
    else annotations[api::kPoliciesAnnotation] = stamp;
    return {};
  }

 private:
  std::string digest(const std::string& ns) const {
    api::PoliciesInView view{reader_.list(api::kNetworkPolicies, ns), reader_.list(api::kAdminNetworkPolicies, "")};
    for (const api::ObjectPtr& baseline : reader_.list(api::kBaselineNetworkPolicies, ""))
      view.cluster.push_back(baseline);
    if (const api::ObjectPtr mesh = reader_.find(api::kNetworkIdentities, "", api::mesh::identity_name(ns)))
      view.own.push_back(mesh);
    if (const api::ObjectPtr space = view.cluster.empty() ? nullptr : reader_.find(api::kNamespaces, "", ns))
      view.namespace_labels = space->meta().labels;
    return view.digest();
  }

  const Reader reader_;
};

}  // namespace

std::unique_ptr<Plugin> make_network_policy_stamp(Reader reader) {
  return std::make_unique<NetworkPolicyStamp>(std::move(reader));
}

}  // namespace skerry::admission
