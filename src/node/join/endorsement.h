// Proof that a machine has a particular TPM: a verifier encrypts a secret for the TPM's endorsement key, and the TPM
// decrypts it (MakeCredential and ActivateCredential).
//
// The key is the RSA 2048 one of the TCG's default template. The owner and endorsement passwords must be empty.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/random.h"
#include "lib/base/result.h"

namespace skerry::identity {

struct Endorsement {
  std::string key{};          // SubjectPublicKeyInfo, in DER
  std::string certificate{};  // The manufacturer's, in DER. Empty if the TPM stores none.
  std::string object_name{};  // Of a key in that TPM, which a credential has to name.
};

// On the machine. A real TPM can take a minute for each.
Result<Endorsement> read_endorsement(const std::string& device);
Result<std::string> activate_credential(const std::string& device, std::string_view credential);

// On the verifier, which needs no TPM. `secret` has at most 32 bytes.
Result<std::string> make_credential(const Endorsement& endorsement, std::string_view secret, Random& random);
// Whether the certificate is for the key, and leads to one of these PEM certificates. Dates are ignored.
bool is_certified(const Endorsement& endorsement, std::string_view authorities);

}  // namespace skerry::identity
