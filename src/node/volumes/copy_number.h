// The extended attribute by which a node backup notices that a volume was rolled back (ops/replace/volume_files.h).
#pragma once

#include <cstdint>

namespace skerry::agent {

// It is about the time of the last copy, in milliseconds. If the volume was restored or its loss accepted since then,
// it is the negated time of that.
inline constexpr const char* kCopyNumberAttribute = "trusted.skerry.copy";
// The number cannot be read.
inline constexpr int64_t kNoCopyNumber = -1;

}  // namespace skerry::agent
