// The files that `skerry backup create` writes. A process that is killed leaves none of them behind.
#pragma once

#include <string>

#include "lib/archive/stream.h"
#include "lib/os/fd.h"

namespace skerry::backup {

// A file without a name, for its owner alone.
Result<os::Fd> open_scratch_file(const std::string& directory);

// Compresses `tar` into a new file, reads it back from the disk, and only then gives it the name `path`. An existing
// file is never replaced. Where the file system has no unnamed files, a kill leaves `<path>.partial` until the next
// run.
Status save_verified(const archive::Source& tar, const std::string& path);

}  // namespace skerry::backup
