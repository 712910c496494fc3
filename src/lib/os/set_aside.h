// Keeps replaced state: "<path>-old" is the latest, and earlier ones are numbered in order from "<path>-old.1".
//
// Both functions can be repeated after an interruption. The caller syncs the directory.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::os {

// Frees the name "<path>-old" by numbering what has it, together with its write-ahead log if it is a database.
Status free_old_name(const std::string& path);
// Renames the file or directory, if it exists, to "<path>-old".
Status set_aside(const std::string& path);

}  // namespace skerry::os
