// For directories that users drop files into: a file that is still being copied must not be read as a whole one.
#pragma once

#include <string>

#include "lib/base/clock.h"

namespace skerry::os {

// On a file system without leases, a file counts as being written for this long after its last change.
inline constexpr seconds kWriteSettleTime{2};

// Whether a process has the file open for writing.
bool being_written(const std::string& path, const Clock& clock);

}  // namespace skerry::os
