// Decides which keys a restore writes: those of the snapshot, those that the server has, or some of each.
#pragma once

#include <string>

#include "control/cluster/cluster_options.h"
#include "control/cluster/sealed_files.h"
#include "kube/layout/layout.h"

namespace skerry::app {

// Decrypts the files of a snapshot with this server's token, or with the one in the settings.
Result<Files> decrypt_attached(const ClusterOptions& options, const Layout& layout, Files files);

struct RestoredKeys {
  Files files{};
  bool replaces_all = false;
};

// A server keeps its keys if they are of the snapshot's cluster, because they may be newer, and gets only those that it
// lacks. Otherwise, or with `replace_all`, it gets the snapshot's. `draft` is the snapshot and `attached` its files.
// Logs a warning if the server will not be able to start with the result.
Result<RestoredKeys> choose_restored_keys(const ClusterOptions& options, const Layout& layout, const std::string& draft,
                                          const Files& attached, bool replace_all);

}  // namespace skerry::app
