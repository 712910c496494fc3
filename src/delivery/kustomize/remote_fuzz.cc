// The URL of a remote base: whatever is accepted names a directory inside its repository.
#include <cassert>
#include <cstdint>

#include "delivery/kustomize/remote.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto base = skerry::kustomize::parse_remote_base({reinterpret_cast<const char*>(data), size});
  assert(!base || (!base->url.empty() && ("/" + base->directory + "/").find("/../") == std::string::npos));
  return 0;
}
