// A range of versions, and one version on each following line. Versions survive formatting, and compare consistently.
#include "lib/base/semver.h"

#include <cassert>
#include <cstdint>

#include "lib/base/strings.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const auto lines = split({reinterpret_cast<const char*>(data), size}, '\n');
  if (lines.empty()) return 0;
  const auto range = VersionRange::parse(lines[0]);
  SemanticVersion previous;
  for (const std::string_view line : lines) {
    const auto version = SemanticVersion::parse(line);
    if (!version) continue;
    const auto again = SemanticVersion::parse(version->text());
    assert(again && again->compare(*version) == 0);
    assert(version->compare(previous) == -previous.compare(*version));
    if (range) assert(range->holds(*version) == range->holds(*again));
    previous = *version;
  }
  return 0;
}
