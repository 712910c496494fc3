// The input is an environment file. A value that is found in it is found again when it is written back.
#include <cstdint>
#include <cstdlib>

#include "node/pods/env_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using skerry::agent::find_in_env_file;
  const auto value = find_in_env_file({reinterpret_cast<const char*>(data), size}, "KEY");
  if (!value || value->find('\r') != std::string::npos) return 0;
  const auto again = find_in_env_file("KEY='" + *value + "'", "KEY");
  if (!again || *again != *value) std::abort();
  return 0;
}
