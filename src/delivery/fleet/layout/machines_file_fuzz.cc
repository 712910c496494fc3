#include <cstdint>

#include "delivery/fleet/layout/machines_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  skerry::fleet::Declarations declarations;
  if (!skerry::fleet::read_machines_file({reinterpret_cast<const char*>(data), size}, declarations)) return 0;
  for (const auto& [name, site] : declarations.sites)
    (void)skerry::json::dump(declarations.node_settings(declarations.with_labels({.name = name})));
  return 0;
}
