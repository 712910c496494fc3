// The keys of pod certificates: a node generates one and proves that it has it, and the server checks the proof.
//
// A public key is a DER-encoded SubjectPublicKeyInfo.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/field_errors.h"
#include "lib/base/result.h"

namespace skerry::auth {

// Returns PKCS#8 in PEM for a keyType such as "ECDSAP256". An RSA key can take seconds.
Result<std::string> make_pod_key(std::string_view key_type);
// Returns an empty PKCS#10 request in DER, signed with the key.
Result<std::string> make_stub_request(std::string_view key_pem);

// Returns the public key in the spec of a PodCertificateRequest. If it is malformed, of an unsupported type or without
// a valid proof of possession, the result is empty and `errors` names the field.
std::string requested_public_key(const Json& spec, api::FieldErrors& errors);

// Whether the first certificate was issued to the public key.
bool is_issued_to(std::string_view cert_pem, std::string_view public_key);

}  // namespace skerry::auth
