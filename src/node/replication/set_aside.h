// Copies that were set aside, because they may have writes that the volume lacks. Only a person deletes them.
#pragma once

#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::replication {

// Renames a copy's directory to "set_aside/<volume>_<Unix time>" beside it. No volume's name has an underscore.
Status set_copy_aside(const std::string& directory, WallTime now);
// The paths of the copies that had this directory.
std::vector<std::string> copies_set_aside(const std::string& directory);

// The sparse file in which a copy keeps single blocks that were overwritten without proof, each at its offset.
inline std::string replaced_blocks_file(const std::string& directory) { return directory + "/replaced.img"; }

}  // namespace skerry::replication
