// A pod's annotation for secondary networks. The name of an interface becomes part of a file name.
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "kube/api/network_attachments.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (const auto all = skerry::api::network_attachments::parse({reinterpret_cast<const char*>(data), size}, "default"))
    for (const auto& one : *all)
      if (one.interface.empty() || one.interface.find('/') != std::string::npos) std::abort();
  return 0;
}
