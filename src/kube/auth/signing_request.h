// SigningRequest: what a PKCS#10 request asks for, and whether the signers that every cluster has give it.
//
// Pure; the keys are the Authority's. What stands in a certificate is what was parsed here and checked, never a copy of
// the request's own bytes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kube/auth/certificates.h"
#include "lib/base/result.h"

namespace skerry::auth {

inline constexpr std::string_view kClientSigner = "kubernetes.io/kube-apiserver-client";
inline constexpr std::string_view kKubeletClientSigner = "kubernetes.io/kube-apiserver-client-kubelet";
inline constexpr std::string_view kKubeletServingSigner = "kubernetes.io/kubelet-serving";
bool is_own_signer(std::string_view signer);

struct SigningRequest {
  std::string common_name;  // the last one, as everybody reads it who is shown a certificate
  std::vector<std::string> organizations;
  AlternativeNames names;
  std::string public_key;  // DER

  // PEM. BadRequest, in Kubernetes' words, where it is none, or is not signed by the key that it is for.
  static Result<SigningRequest> parse(std::string_view pem);
};

// What nobody gets by a request, whoever approves it: to rule the cluster, or to bring in nodes.
bool is_reserved_group(std::string_view organization);

// What a certificate of this signer would say of its use. BadRequest, in Kubernetes' words, where the signer does not
// sign such a request. `usages`: Kubernetes' names.
Result<Grant> check_request(std::string_view signer, const SigningRequest& request,
                            const std::vector<std::string>& usages);

}  // namespace skerry::auth
