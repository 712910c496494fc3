// Trees that are put together from other trees. No content is read or copied.
#pragma once

#include "lib/tree/tree.h"

namespace skerry::tree {

// `base` with the files of `other` below `directory` ("": at the top). They replace files that have the same path.
Tree mount(const Tree& base, const std::string& directory, const Tree& other);

}  // namespace skerry::tree
