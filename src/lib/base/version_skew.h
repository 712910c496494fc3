// Which versions of Skerry work together: those that are at most one minor version apart. x.0 follows any of x-1.
#pragma once

#include <string_view>
#include <tuple>

#include "lib/base/semver.h"

namespace skerry {

// What stands behind the three numbers does not count. Both are false where either is no version.
inline bool is_later_version(std::string_view one, std::string_view than) {
  const auto a = SemanticVersion::parse(one), b = SemanticVersion::parse(than);
  return a && b && std::tie(a->major, a->minor, a->patch) > std::tie(b->major, b->minor, b->patch);
}

inline bool are_too_far_apart(std::string_view one, std::string_view other) {
  if (is_later_version(other, one)) std::swap(one, other);
  const auto later = SemanticVersion::parse(one), earlier = SemanticVersion::parse(other);
  if (!later || !earlier) return false;
  if (later->major == earlier->major) return later->minor - earlier->minor > 1;
  return later->major - earlier->major > 1 || later->minor > 0;
}

}  // namespace skerry
