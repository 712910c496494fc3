// Symbolic links that an administrator has put in the place of a directory, usually to move it to another disk.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::os {

// Returns the absolute `path` as the mount table spells it. Links are resolved in the part of it that exists.
std::string real_path(const std::string& path);

// Fails with the cause and the remedy if `path` or one of its parents is a link whose target does not exist.
Status check_no_dangling_link(const std::string& path);

}  // namespace skerry::os
