// SigningController: CertificateSigningRequests of Kubernetes' own signers, from request to certificate, and the
// removal of old ones of every signer (`signing_plan.h` decides).
//
// What may be signed is the signer's to say (kube/auth/signing_request.h), who may have it the approver's.
#pragma once

#include "control/controllers/ages.h"
#include "control/controllers/part.h"
#include "kube/auth/pki.h"

namespace skerry::controllers {

class SigningController final : public Part {
 public:
  SigningController(Context& context, const auth::Pki& pki);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Status approve(const Json& request);
  Status sign(const Json& request);
  Result<bool> may(const Json& spec, const std::string& subresource);
  Result<std::string> claim_to_name(const Json& spec, const std::string& user);

  const auth::Pki& pki_;
  Ages ages_;  // by request: one is reconciled at a time
};

}  // namespace skerry::controllers
