#include "control/controllers/signing_plan.h"

#include "kube/api/pod.h"

namespace skerry::controllers {
namespace {

bool decided(const Json& request, std::string_view type) { return api::find_condition(request, type).is_object(); }

bool has_certificate(const Json& request) { return !json::str(request, {"status", "certificate"}).empty(); }

}  // namespace

SigningStep next_signing_step(const Json& request) {
  const std::string signer = json::str(request, {"spec", "signerName"});
  if (has_certificate(request) || decided(request, "Denied") || decided(request, "Failed")) return SigningStep::kNone;
  if (decided(request, "Approved")) return auth::is_own_signer(signer) ? SigningStep::kSign : SigningStep::kNone;
  return signer == auth::kKubeletClientSigner ? SigningStep::kAskApproval : SigningStep::kNone;
}

std::vector<KubeletApproval> kubelet_approvals(const Json& request, const auth::SigningRequest& asked) {
  const Json& spec = json::find(request, "spec");
  if (json::str(spec, "signerName") != auth::kKubeletClientSigner ||
      !auth::check_request(auth::kKubeletClientSigner, asked, json::strings(json::find(spec, "usages"))))
    return {};
  std::vector<KubeletApproval> ways;
  if (json::str(spec, "username") == asked.common_name)
    ways.push_back({"selfnodeclient", "Auto approving self kubelet client certificate after SubjectAccessReview."});
  ways.push_back({"nodeclient", "Auto approving kubelet client certificate after SubjectAccessReview."});
  return ways;
}

std::optional<Stay> stay_of(const Json& request) {
  constexpr std::chrono::hours kWaiting(24), kDone(1);
  if (json::array_or_empty(json::find(request, {"status", "conditions"})).empty())
    return Stay{json::str(request, {"metadata", "creationTimestamp"}), kWaiting};
  for (const char* type : {"Denied", "Failed", "Approved"}) {
    const std::string since = json::str(api::find_condition(request, type), "lastUpdateTime");
    if (since.empty()) continue;
    return Stay{since, type == std::string_view("Approved") && !has_certificate(request) ? kWaiting : kDone};
  }
  return std::nullopt;
}

Json with_decision(Json request, const char* type, const char* reason, const std::string& message) {
  Json& conditions = request["status"]["conditions"];
  if (!conditions.is_array()) conditions = Json::array();
  conditions.push_back({{"type", type}, {"status", "True"}, {"reason", reason}, {"message", message}});
  return request;
}

}  // namespace skerry::controllers
