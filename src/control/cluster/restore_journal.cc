#include "control/cluster/restore_journal.h"

#include <set>

#include "control/cluster/cluster_keys.h"
#include "control/cluster/datastore.h"
#include "control/cluster/etcd_datastore.h"
#include "control/cluster/member_files.h"
#include "control/cluster/restored_hub.h"
#include "control/cluster/restored_volumes.h"
#include "kube/auth/certificates.h"
#include "lib/base/log.h"
#include "lib/json/json.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/os/set_aside.h"
#include "store/store/plain_copy.h"
#include "store/store/restore_steps.h"

namespace skerry::app {
namespace {

constexpr const char* kRestoreAgain = "run `skerry snapshot restore` again";

std::string restore_journal_file(const Layout& layout) { return layout.server_dir() + "/restoring.json"; }
std::string staged_keys_dir(const Layout& layout) { return restore_work_dir(layout) + "/files"; }
std::string directory_part(const std::string& path) { return path.substr(0, path.rfind('/')); }

Status write_restore_journal(const Layout& layout, const RestoreJournal& journal) {
  Json kept;
  kept["request"] = journal.request;
  kept["snapshot"] = journal.snapshot;
  kept["intoEtcd"] = journal.into_etcd;
  kept["replacesKeys"] = journal.replaces_keys;
  kept["revision"] = journal.revision;
  for (const auto& [name, digest] : journal.digests) kept["digests"][name] = digest;
  kept["failure"] = journal.failure;
  return os::write_file_atomic(restore_journal_file(layout), json::dump(kept) + "\n", 0600);
}

Status install_staged(const std::string& staged, const std::string& path) {
  if (!os::exists(staged)) return {};  // an earlier run has installed it
  TRY(os::make_dirs(directory_part(path), 0700));
  TRY(os::set_aside(path));
  if (Status renamed = os::rename_file(staged, path); !renamed) {
    if (os::is_directory(staged)) return renamed;
    // Its directory may be a link to another file system.
    TRY(os::write_file_atomic(path, TRY(os::read_file(staged)), 0600));
    TRY(os::remove_file(staged));
  }
  return {};
}

Status install_restored_keys(const Layout& layout, const RestoreJournal& journal) {
  const std::string server = layout.server_dir() + "/";
  if (journal.replaces_keys)
    for (const char* name : {kKeysFile, "token", "server-token", "node-token"})
      if (!journal.digests.contains(name)) TRY(os::set_aside(server + name));
  std::set<std::string> names;
  for (const auto& [name, digest] : journal.digests)
    names.insert(journal.replaces_keys && name.starts_with("tls/") ? "tls" : name);
  std::set<std::string> directories{layout.server_dir()};
  for (const std::string& name : names) {
    TRY(install_staged(staged_keys_dir(layout) + "/" + name, server + name));
    directories.insert(directory_part(server + name));
  }
  for (const std::string& directory : directories) TRY(os::sync_directory(directory));
  return {};
}

Status install_restored_store(const ClusterOptions& options, const Layout& layout, const RestoreJournal& journal) {
  const std::string draft = restore_draft_file(layout);
  if (!journal.into_etcd) {
    TRY(store::install_restore(draft, state_file(layout)));
    return begin_anew(layout);
  }
  // Once etcd is open, other servers may write to it, so the draft must be gone by then.
  if (TRY(os::is_present(draft))) {
    TRY(load_into_etcd(options, layout, draft, journal.revision, journal.snapshot));
    TRY(os::remove_file(draft));
  }
  TRY(os::sync_directory(os::exists(restore_work_dir(layout)) ? restore_work_dir(layout) : layout.server_dir()));
  return open_loaded_etcd(options, layout);
}

Status verify_restore(const Layout& layout, const RestoreJournal& journal) {
  for (const auto& [name, digest] : journal.digests)
    if (auth::sha256_hex(TRY(os::read_file(layout.server_dir() + "/" + name))) != digest)
      return internal_error(name + " differs from the snapshot");
  if (journal.into_etcd) return {};  // loading has counted the objects
  TRY(store::check_snapshot(state_file(layout)));
  if (TRY(store::last_revision_given(state_file(layout))) != journal.revision)
    return internal_error(state_file(layout) + " is not the restored store");
  return {};
}

Error unfinished_restore(const RestoreJournal& journal, const std::string& cause) {
  return {Reason::kConflict, "the restore of " + journal.snapshot + " is unfinished" +
                                 (cause.empty() ? "" : " (" + cause + ")") + ": " + kRestoreAgain};
}

}  // namespace

Result<std::optional<RestoreJournal>> read_restore_journal(const Layout& layout) {
  const auto text = os::read_file(restore_journal_file(layout), 1 << 20);
  if (!text && text.error().is(Reason::kNotFound)) return std::optional<RestoreJournal>();
  if (!text) return text.error();
  const Json kept = json::parse_json(*text).value_or(Json());
  if (json::str(kept, "snapshot").empty())
    return std::optional(RestoreJournal{
        .snapshot = "a snapshot", .replaces_keys = true, .failure = restore_journal_file(layout) + " is corrupt"});
  RestoreJournal journal{.request = json::str(kept, "request"),
                         .snapshot = json::str(kept, "snapshot"),
                         .into_etcd = json::boolean(kept, "intoEtcd"),
                         .replaces_keys = json::boolean(kept, "replacesKeys"),
                         .revision = json::integer(kept, "revision"),
                         .failure = json::str(kept, "failure")};
  const Json& digests = json::object_or_empty(json::find(kept, "digests"));
  for (const auto& item : digests.items()) journal.digests[item.key()] = json::str(digests, item.key());
  return std::optional(std::move(journal));
}

Status commit_restore(const Layout& layout, const Files& files, RestoreJournal& journal) {
  const std::string staged = staged_keys_dir(layout);
  TRY(os::make_dirs(staged, 0700));
  for (const store::AttachedFile& file : files) {
    const std::string path = staged + "/" + file.name;
    TRY(os::make_dirs(directory_part(path), 0700));
    TRY(os::write_file_atomic(path, file.content, file.mode));
    journal.digests[file.name] = auth::sha256_hex(file.content);
  }
  TRY(os::sync_directory(staged));
  TRY(os::sync_directory(restore_work_dir(layout)));
  return write_restore_journal(layout, journal);
}

Status finish_restore(const ClusterOptions& options, const Layout& layout, const RestoreJournal& journal) {
  if (!journal.failure.empty()) return unfinished_restore(journal, journal.failure);
  Status done = install_restored_keys(layout, journal);
  if (done) done = install_restored_store(options, layout, journal);
  if (!done) return unfinished_restore(journal, done.error().message);
  if (const Status verified = verify_restore(layout, journal); !verified) {
    RestoreJournal failed = journal;
    failed.failure = verified.error().message;
    (void)write_restore_journal(layout, failed);  // otherwise the next attempt verifies again
    return unfinished_restore(journal, failed.failure);
  }
  if (!journal.into_etcd) {  // etcd has its own note, because any of its servers may start first.
    TRY(note_lost_writes(layout, journal.snapshot));
    TRY(note_restored_hub(layout, journal.snapshot));
  }
  TRY(os::remove_tree(restore_work_dir(layout)));
  TRY(os::remove_file(restore_journal_file(layout)));
  return os::sync_directory(layout.server_dir());
}

Status recover_from_restore(const ClusterOptions& options, const Layout& layout) {
  if (const auto journal = TRY(read_restore_journal(layout))) {
    // Other servers may have continued with that etcd meanwhile. Only the user can decide to overwrite their writes.
    if (journal->into_etcd && TRY(os::is_present(restore_draft_file(layout)))) return unfinished_restore(*journal, "");
    TRY(finish_restore(options, layout, *journal));
    LOG_WARN("server", "the interrupted restore of " << journal->snapshot << " was finished");
    return {};
  }
  const std::string work = restore_work_dir(layout);
  if (!TRY(os::is_present(work))) return {};
  if (!os::exists(state_file(layout)) && !os::exists(etcd_settings_file(layout)))
    return Error(Reason::kConflict, std::string("the restore of a snapshot is unfinished: ") + kRestoreAgain +
                                        ". To start without the snapshot, delete " + work);
  LOG_WARN("server", "a restore was interrupted before it changed anything; the server continues with its own state");
  (void)os::remove_tree(work);  // the next start tries again
  return {};
}

Status check_not_restoring(const Layout& layout) {
  const auto journal = TRY(read_restore_journal(layout));
  return journal ? Status(unfinished_restore(*journal, journal->failure)) : Status();
}

}  // namespace skerry::app
