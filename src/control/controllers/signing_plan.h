// What becomes of a CertificateSigningRequest: who has it without asking anybody, when it is signed, how long it stays.
// Pure.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "kube/auth/signing_request.h"
#include "lib/json/json.h"

namespace skerry::controllers {

// kSign: approved, for a signer of the cluster's own. Other signers' have no next step here.
enum class SigningStep { kNone, kAskApproval, kSign };
SigningStep next_signing_step(const Json& request);

// A request that a node's kubelet makes, or somebody for it, is approved if who sent it may `create` this subresource
// of certificatesigningrequests. Any of them is enough.
struct KubeletApproval {
  std::string subresource;
  std::string message;  // of the condition
};
std::vector<KubeletApproval> kubelet_approvals(const Json& request, const auth::SigningRequest& asked);

// Nobody keeps requests: a day for those that wait, an hour for those that are done. Nothing: it stays.
struct Stay {
  std::string since;  // a time stamp
  std::chrono::seconds length;
};
std::optional<Stay> stay_of(const Json& request);

// The request with one condition more, which is true.
Json with_decision(Json request, const char* type, const char* reason, const std::string& message);

}  // namespace skerry::controllers
