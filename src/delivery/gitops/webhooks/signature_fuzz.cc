// No header verifies a request without the token.
#include <cassert>
#include <cstdint>

#include "delivery/gitops/webhooks/signature.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string input(reinterpret_cast<const char*>(data), size);
  for (const char* name : {"X-Hub-Signature", "X-Gitea-Signature", "Webhook-Signature"}) {
    skerry::http::Headers headers;
    headers.set(name, input);
    assert(!skerry::gitops::is_authentic_webhook(headers, input, "whsec_a2V5"));
  }
  return 0;
}
