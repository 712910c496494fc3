// Any text as the indexes of a Job: what is read of it is written in a form that is taken, and means the same.
#include <cstdint>
#include <cstdlib>

#include "kube/api/index_set.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  constexpr int64_t kEnd = INT32_MAX;
  const auto set = api::IndexSet::read(text, kEnd);
  if (const auto strict = api::IndexSet::parse(text, kEnd); strict && strict->text() != set.text()) abort();
  if (set.empty()) return 0;
  const auto again = api::IndexSet::parse(set.text(), kEnd);
  if (!again || again->size() != set.size() || again->common(set) != set.size()) abort();
  for (int64_t index : set.missing(10, kEnd))
    if (set.has(index)) abort();
  return 0;
}
