// Project quotas: a limit for all that is below a directory, on ext4 and XFS that are mounted with prjquota.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"

namespace skerry::os {

// Are they enforced on the file system of this directory? Never before Linux 5.14.
bool has_project_quotas(const std::string& directory);
// Makes an empty directory a project of its own, with a number that nobody uses.
Status begin_project(const std::string& directory);
// Of a directory that begin_project() was given; NotFound for any other. 0: no limit.
Status limit_project(const std::string& directory, int64_t bytes);

}  // namespace skerry::os
