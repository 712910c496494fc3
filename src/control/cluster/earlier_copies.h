// Applies secrets encryption to the earlier copies of the datastore that are on a server's disk.
#pragma once

#include <string>
#include <vector>

#include "kube/layout/layout.h"
#include "store/store/cipher.h"

namespace skerry::app {

// Rewrites the stores and Raft logs that were set aside. Returns the paths that may still have plaintext: damaged logs,
// and backups, which are never changed because they must open with the keys that were saved with them.
Result<std::vector<std::string>> reseal_earlier_copies(const Layout& layout, const std::string& snapshot_dir,
                                                       const store::Cipher& cipher);

}  // namespace skerry::app
