// fsGroup for volumes that have files before their pod starts.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::agent {

// All in `directory` belongs to the group, which may read and write it, and so will what is made there. Follows no link
// and enters no other file system, whatever a running pod does meanwhile. Writes nothing where nothing changes. With
// the policy OnRootMismatch it looks no further if the directory itself is right; that one is changed last.
Status give_to_group(const std::string& directory, gid_t group, std::string_view policy);

}  // namespace skerry::agent
