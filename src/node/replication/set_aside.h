// Copies that were set aside, because they may have writes that the volume lacks. Only a person deletes them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::replication {

// Renames a copy's directory to "set_aside/<volume>_<Unix time>" beside it. No volume's name has an underscore.
Status set_copy_aside(const std::string& directory, WallTime now);
// The paths of the copies that had this directory.
Result<std::vector<std::string>> copies_set_aside(const std::string& directory);
// One path for each volume that has such copies, by its name. `root` contains the directories of all copies.
Result<std::map<std::string, std::string>> volumes_set_aside(const std::string& root);

// Where a copy keeps single blocks that were overwritten without proof. Each is at its offset in the first of the
// sparse files 1.img, 2.img and so on that had no other block there.
inline std::string replaced_blocks_directory(const std::string& directory) { return directory + "/replaced"; }

}  // namespace skerry::replication
