// A selector that is taken for digests is written as it came.
#include <cassert>

#include "kube/api/node_outline.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text = "skerry.io/outlines notin (" + std::string(reinterpret_cast<const char*>(data), size);
  if (const auto digests = skerry::api::OutlineDigests::from_selector(text)) {
    assert(digests->selector() == text);
    assert(digests->part_of(text) < digests->parts());
  }
  return 0;
}
