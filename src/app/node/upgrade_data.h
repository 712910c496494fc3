// The data that an upgrade saves before it tries a new version, and their rollback (ops/upgrade/machine.h).
//
// Nothing else runs in the data directory meanwhile. Each function can be repeated after an interruption.
#pragma once

#include <string>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "lib/base/result.h"
#include "ops/upgrade/machine.h"

namespace skerry::app {

Status save_upgrade_data(const Options& options, const Layout& layout, const std::string& to);

// An error if the saved store cannot be read, because then nothing shows that a rollback would help.
Result<upgrade::ServerData> examine_server_data(const Layout& layout, const std::string& saved);
// Restores only the malformed keys, certificates and cluster ID, or all if they are gone. Returns whether there were
// any.
Result<bool> restore_damaged_keys(const Layout& layout, const std::string& saved, const std::string& aside);

// Copies the current files to `aside`, and each file of `saved` next to the one that it will replace. If that fails,
// the data are as they were.
Status prepare_data_rollback(const Layout& layout, const std::string& saved, const std::string& aside);

// Renames the prepared files into place. It needs no free space.
Status finish_data_rollback(const Layout& layout, const std::string& saved);
// Whether that has yet to put a file other than the store in place.
Result<bool> has_files_to_roll_back(const Layout& layout, const std::string& saved);

}  // namespace skerry::app
