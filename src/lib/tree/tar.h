// Trees from and to tar archives, plain or compressed by gzip.
//
// A link to something in the archive becomes a copy of it; other links, devices and the like are left out. A path that
// leads out of the archive, an archive that is cut short, and one beyond the bounds are errors.
#pragma once

#include "lib/tree/store.h"

namespace skerry::tree {

// Held in memory.
Result<Tree> from_tar(std::string_view archive, const Bounds& bounds = {});
// From the beginning of a file into a store, one member in memory at a time.
Result<Tree> from_tar(int fd, Store& store, const Bounds& bounds = {});

// The same tree always gives the same bytes.
Result<std::string> to_tar_gz(const Tree& tree);

}  // namespace skerry::tree
