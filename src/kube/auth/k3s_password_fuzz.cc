// A hash that is accepted never demands more memory than k3s's own, and can be computed.
#include "kube/auth/k3s_password.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto hash = skerry::auth::K3sPasswordHash::parse({reinterpret_cast<const char*>(data), size});
  if (!hash) return 0;
  const uint64_t memory = 128 * hash->n * hash->r;
  if (memory > 32 << 20 || (memory <= 64 << 10 && !hash->matches("password"))) __builtin_trap();
  return 0;
}
