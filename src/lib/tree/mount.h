// Trees that are put together from other trees. No content is read or copied.
#pragma once

#include <functional>

#include "lib/tree/tree.h"

namespace skerry::tree {

// `base` with the files of `other` below `directory` ("": at the top). They replace files that have the same path.
Tree mount(const Tree& base, const std::string& directory, const Tree& other);

// The files of `all` that `keeps` accepts.
Tree filter(const Tree& all, const std::function<bool(const File&)>& keeps);

}  // namespace skerry::tree
