#include "kube/auth/key_proof.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace auth = skerry::auth;
  static const std::string key = *auth::public_node_key(std::string(auth::kNodeKeyBytes, 'k'));
  const auto proof = auth::KeyProof::parse({reinterpret_cast<const char*>(data), size});
  if (proof && (proof->is_by(key, "n1") || auth::is_fresh_challenge(proof->challenge, "secret", {}))) __builtin_trap();
  return 0;
}
