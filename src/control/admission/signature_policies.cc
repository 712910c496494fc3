#include "control/admission/signature_policies.h"

#include "kube/api/signature_policies.h"
#include "lib/oci/signature_policy.h"

namespace skerry::admission {
namespace {

// This is half of what the marker's annotations can hold, because concurrent writes do not see each other.
constexpr size_t kMaxSignaturePolicyBytes = 128 << 10;

class SignaturePoliciesPlugin final : public Plugin {
 public:
  explicit SignaturePoliciesPlugin(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "ImageSignaturePolicies"; }

  Status mutate(Attempt& attempt, Json& pod) override {
    namespace policies = api::signature_policies;
    if (!attempt.is(api::kPods)) return {};
    const int64_t revision = attempt.existing != nullptr ? policies::annotated_revision(*attempt.existing)
                                                         : policies::newest_revision(reader_.list(gvr_, ""));
    if (revision == policies::annotated_revision(pod)) return {};
    Json& annotations = pod["metadata"]["annotations"];
    if (revision == 0) annotations.erase(policies::kRevisionAnnotation);
    else annotations[policies::kRevisionAnnotation] = std::to_string(revision);
    return {};
  }

  Status validate(Attempt& attempt) override {
    if (!attempt.is(gvr_) || attempt.object == nullptr) return {};
    const Json& spec = json::find(*attempt.object, "spec");
    if (attempt.existing != nullptr && json::find(*attempt.existing, "spec") == spec) return {};
    Json all = api::signature_policies::specs_by_name(reader_.list(gvr_, ""));
    all[attempt.name()] = spec;
    if (json::dump(all).size() > kMaxSignaturePolicyBytes)
      return refuse(attempt, "all ImageSignaturePolicies together would exceed 128 KiB");
    const oci::SignaturePolicy policy(attempt.name(), spec);
    if (!policy.validity()) return refuse(attempt, policy.validity().error().message);
    return {};
  }

 private:
  const Reader reader_;
  const api::Gvr gvr_ = api::signature_policies::gvr();
};

}  // namespace

std::unique_ptr<Plugin> make_signature_policies(Reader reader) {
  return std::make_unique<SignaturePoliciesPlugin>(std::move(reader));
}

}  // namespace skerry::admission
