// The files that pass between k3s and Skerry on one host. Each function can be repeated after an interruption.
#pragma once

#include <string>

#include "lib/base/result.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// Chooses where the volumes in k3s's storage directory go: out of k3s's data directory, if a rename can do that.
StorageMove plan_storage_move(const std::string& k3s_dir, const std::string& skerry_dir);

// Copies CAs, keys, tokens, the node's password, and the user's manifests. k3s may run.
Status copy_k3s_files(const Record& record);

// For the next two, no pod may run. They move local-path volumes and the contents of emptyDirs.
Status move_volumes_to_skerry(const Record& record);
Status move_volumes_to_k3s(const Record& record);

// Keeps Skerry's state under other names, so that another migration starts afresh. The images stay.
Status set_aside_skerry_state(const Record& record);

// Deletes only what k3s has generated, and nothing that Skerry's settings name.
Status remove_k3s_data(const Record& record, const std::string& config_file);

}  // namespace skerry::migrate
