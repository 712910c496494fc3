// Reads for code that deletes or overwrites something because of what it has read.
//
// Only a path that does not exist counts as empty or absent. Any other failure, such as EIO or EMFILE, is an error.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"

namespace skerry::os {

Result<bool> is_present(const std::string& path);  // Does not follow a link at the end.
Result<std::string> read_if_present(const std::string& path);
Result<std::vector<std::string>> list_if_present(const std::string& path);

}  // namespace skerry::os
