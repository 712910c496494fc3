// A component's configuration file gives arguments or an Error.
#include "app/config/k3s_component_files.h"

#include <cstddef>
#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const char* scope : {"kubelet", "kube-proxy", "flannel"})
    (void)skerry::app::parse_component_file(scope, text, "/nonexistent/file");
  // An AdmissionConfiguration may name another file, which is none of the fuzzer's.
  if (text.find("path") == std::string_view::npos)
    (void)skerry::app::parse_component_file("admission", text, "/nonexistent/file");
  return 0;
}
