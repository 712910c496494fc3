// A folder of this machine as a tree. Whoever names the folder can read all below it: never an object's field.
#pragma once

#include "tree/store.h"

namespace skerry::tree {

// Regular files, also those that links name; links to folders and folders named .git are left out. Without a store the
// contents are held in memory. NotFound if there is no such folder.
Result<Tree> from_folder(const std::string& folder, Store* store = nullptr, const Bounds& bounds = {});

}  // namespace skerry::tree
