// The extended attribute by which a node backup notices that a volume was rolled back (ops/replace/volume_files.h).
#pragma once

#include <cstdint>

namespace skerry::agent {

inline constexpr const char* kCopyNumberAttribute = "trusted.skerry.copy";
// The volume was restored or its loss accepted, and it has not been copied since. Or its number cannot be read.
inline constexpr int64_t kNoCopyNumber = -1;

}  // namespace skerry::agent
