// A node's report of a swapped volume adds nothing to a command, and reads back as it was parsed.
#include <cassert>

#include "kube/api/volume_generation.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using skerry::api::volume_generation::SavedVolume;
  if (const auto saved = SavedVolume::parse("pvc-1", {reinterpret_cast<const char*>(data), size})) {
    assert(saved->text().find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-/") == std::string::npos);
    assert(SavedVolume::parse(saved->name, saved->text()) == saved);
  }
  return 0;
}
