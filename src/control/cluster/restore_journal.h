// The journal that makes a restore atomic, although it replaces the store and many files.
//
//   1. The new store and keys are prepared in "server/restoring". Nothing of the server is changed.
//   2. "server/restoring.json" is written. This commits the restore.
//   3. What was prepared is renamed into place. Each step can be repeated.
//   4. The result is read back and compared with the journal, which is then removed.
//
// After an interruption in 3 or 4, the next restore or the next start of the server continues. The caller holds the
// lock of the data directory.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control/cluster/cluster_options.h"
#include "control/cluster/sealed_files.h"
#include "kube/layout/layout.h"

namespace skerry::app {

inline std::string restore_work_dir(const Layout& layout) { return layout.server_dir() + "/restoring"; }
inline std::string restore_draft_file(const Layout& layout) { return restore_work_dir(layout) + "/snapshot.db"; }

struct RestoreJournal {
  std::string request{};   // the arguments, to recognise the same command when it is run again
  std::string snapshot{};  // the name that they resolved to
  bool into_etcd = false;
  bool replaces_keys = false;  // all keys of this server are set aside, also those that the snapshot lacks
  int64_t revision = 0;        // for etcd, the revision to exceed; otherwise last_revision_given() of the new store
  std::map<std::string, std::string> digests{};  // SHA-256 of each new file, by its name in the server's directory
  std::string failure{};                         // why step 4 failed; the restore then has to start over
};

// Empty if no restore is committed.
Result<std::optional<RestoreJournal>> read_restore_journal(const Layout& layout);

// Prepares `files`, adds their digests to `journal` and commits it. The draft of the store is prepared already.
Status commit_restore(const Layout& layout, const Files& files, RestoreJournal& journal);

// Steps 3 and 4.
Status finish_restore(const ClusterOptions& options, const Layout& layout, const RestoreJournal& journal);

// Call before a server reads its files. Finishes a committed restore and discards one that was not committed. Fails
// where the server would otherwise start on a mixture, or as a new cluster.
Status recover_from_restore(const ClusterOptions& options, const Layout& layout);

// Conflict while a committed restore is unfinished.
Status check_not_restoring(const Layout& layout);

}  // namespace skerry::app
