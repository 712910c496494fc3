// PodCertificateRequests and ClusterTrustBundles: the names and limits that the server and the nodes share.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/gvr.h"
#include "lib/json/json.h"

namespace skerry::api::pod_certificates {

extern const Gvr kRequests, kTrustBundles;

inline constexpr int64_t kShortestLifetimeS = 3600, kDefaultLifetimeS = 86'400;

// The built-in signer, its bundle, and the Secret in kube-system that holds its CA.
inline constexpr const char* kSpiffeSigner = "skerry.io/spiffe";
inline constexpr const char* kSpiffeBundle = "skerry.io:spiffe:bundle";
inline constexpr const char* kSpiffeSecret = "skerry-spiffe-ca";
// The bundle that verifies the API server.
inline constexpr const char* kServingSigner = "kubernetes.io/kube-apiserver-serving";
inline constexpr const char* kServingBundle = "kubernetes.io:kube-apiserver-serving:bundle";

// Returns the condition Issued, Denied or Failed, or null while the request is pending.
const Json& decision_of(const Json& request);

// Returns the signer as the names of its bundles spell it: "example.com/a" becomes "example.com:a".
std::string signer_as_name(std::string_view signer);

// Returns the projected sources of one kind, such as "podCertificate", in all volumes of a pod. They point into `pod`.
std::vector<const Json*> projections_of(const Json& pod, std::string_view kind);

}  // namespace skerry::api::pod_certificates
