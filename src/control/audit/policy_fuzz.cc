// Any text as a policy: it is refused, or has an answer for a resource and for a URL.
#include "control/audit/policy.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const auto policy = audit::Policy::parse(std::string_view(reinterpret_cast<const char*>(data), size));
  if (!policy) return 0;
  auth::Attributes asked;
  asked.verb = "get";
  asked.resource = "pods";
  asked.subresource = "log";
  (void)policy->of(asked);
  asked.path = "/healthz";
  (void)policy->of(asked);
  return 0;
}
