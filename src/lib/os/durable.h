// Makes files that are already written survive a power loss.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::os {

Status sync_file(const std::string& path);
// Makes what was created, renamed or removed beside `path` durable.
Status sync_folder_of(const std::string& path);
// Makes `from` appear as `to`, complete and durable.
Status publish_file(const std::string& from, const std::string& to);

}  // namespace skerry::os
