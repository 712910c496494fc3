// A folder of this machine as a tree. Whoever names the folder can read all below it: never an object's field.
#pragma once

#include "lib/tree/store.h"

namespace skerry::tree {

// Regular files, also those that links name, held in memory; links to folders and folders named .git are left out, and
// so is whatever `wanted` refuses by its name: that is never read. NotFound if there is no such folder.
Result<Tree> from_folder(const std::string& folder, bool (*wanted)(std::string_view name, bool is_folder) = nullptr);

}  // namespace skerry::tree
