#include "app/node/upgrade_data.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "app/config/module_settings.h"
#include "control/cluster/datastore.h"
#include "control/cluster/restored_hub.h"
#include "control/cluster/restored_volumes.h"
#include "kube/auth/rotation.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/os/set_aside.h"
#include "node/agent/disk_reserve.h"
#include "store/store/files.h"
#include "store/store/restore_steps.h"
#include "store/store/revision_mark.h"
#include "store/store/snapshots.h"

namespace skerry::app {
namespace {

// Their files, without what is below, say who this machine is and what it runs. Layers, volumes and Raft's log are
// never put back: a member that forgot its votes would harm the others.
constexpr const char* kSavedFolders[] = {"agent", "images", "server", "server/tls", "server/site"};
constexpr const char* kRollbackSuffix = ".rollback.tmp";
constexpr size_t kUuidLength = 36;

// Exists in the saved directory once all files are prepared.
std::string rollback_marker(const std::string& saved) { return saved + "/prepared"; }

Result<std::vector<std::string>> data_files_in(const std::string& root) {
  std::vector<std::string> files;
  for (const std::string folder : kSavedFolders) {
    const auto names = os::list_directory(root + "/" + folder);
    if (!names && names.error().is(Reason::kNotFound)) continue;
    if (!names) return names.error();
    for (const std::string& name : *names) {
      if (name.starts_with("state.db") || name == agent::kReserveFile || name.ends_with(kRollbackSuffix)) continue;
      const std::string file = folder + "/" + name;
      struct stat st {};
      if (::lstat((root + "/" + file).c_str(), &st) != 0 && errno != ENOENT) return errno_error("stat " + file, errno);
      if (S_ISREG(st.st_mode)) files.push_back(file);
    }
  }
  return files;
}

Status copy_data_file(const std::string& from, const std::string& to) {
  TRY(os::make_dirs(to.substr(0, to.rfind('/')), 0700));
  std::error_code error;
  std::filesystem::copy_file(from, to, std::filesystem::copy_options::overwrite_existing, error);
  if (error) return errno_error("copying " + from, error.value());
  if (std::filesystem::file_size(from, error) != std::filesystem::file_size(to, error) || error)
    return internal_error(to + " is not a complete copy of " + from);
  return {};
}

Status copy_data_files(const std::string& from, const std::string& to, const std::string& suffix = "") {
  for (const std::string& file : TRY(data_files_in(from)))
    TRY(copy_data_file(from + "/" + file, to + "/" + file + suffix));
  return {};
}

// Some of the directories may be links to other file systems.
Status sync_data(const Layout& layout) {
  std::vector<dev_t> synced;
  std::vector<std::string> directories{layout.upgrade_dir()};
  for (const char* folder : kSavedFolders) directories.push_back(layout.data_dir + "/" + folder);
  for (const std::string& path : directories) {
    const os::Fd directory(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!directory && errno == ENOENT) continue;
    struct stat st {};
    if (!directory || ::fstat(directory.get(), &st) != 0) return errno_error("open " + path, errno);
    if (std::ranges::count(synced, st.st_dev) > 0) continue;
    if (::syncfs(directory.get()) != 0) return errno_error("sync " + path, errno);
    synced.push_back(st.st_dev);
  }
  return {};
}

Status stage_rollback(const Layout& layout, const std::string& saved, const std::string& aside) {
  if (!os::is_directory(saved)) return Error(Reason::kNotFound, "there is no directory " + saved);
  TRY(os::remove_tree(aside));
  TRY(copy_data_files(layout.data_dir, aside));
  TRY(copy_data_files(saved, layout.data_dir, kRollbackSuffix));
  if (TRY(os::is_present(saved + "/state.db"))) {
    const std::string draft = state_file(layout) + kRollbackSuffix;
    TRY(copy_data_file(saved + "/state.db", draft));
    TRY(store::prepare_restore(draft, state_file(layout)));
  }
  TRY(sync_data(layout));
  return os::write_file_atomic(rollback_marker(saved), "");
}

// Changes when the file is replaced or written. It is empty if there is no file.
std::string file_identity(const std::string& path) {
  struct stat st {};
  if (::stat(path.c_str(), &st) != 0) return "";
  return std::to_string(st.st_ino) + " " + std::to_string(st.st_mtim.tv_sec) + " " + std::to_string(st.st_mtim.tv_nsec);
}

// The store that the previous rollback has set aside is deleted. Those of manual restores stay.
Status roll_back_store(const std::string& path) {
  const std::string draft = path + kRollbackSuffix, old = path + "-old", note = path + "-last-rollback";
  const auto noted = os::read_file(note);
  if (os::exists(draft) && noted && !noted->empty() && *noted == file_identity(old)) store::remove_database(old);
  const bool sets_aside = os::exists(draft) && os::exists(path);
  TRY(store::install_restore(draft, path));
  if (sets_aside) (void)os::write_file_atomic(note, file_identity(old), 0600);
  return {};
}

}  // namespace

Status save_upgrade_data(const Options& options, const Layout& layout, const std::string& to) {
  TRY(os::make_dirs(to, 0700));
  TRY(copy_data_files(layout.data_dir, to));
  if (TRY(os::is_present(state_file(layout))) && store_kind(cluster_options(options), layout) == StoreKind::kSqlite)
    TRY(store::save_snapshot(state_file(layout), to + "/state.db", {}));
  return sync_data(layout);
}

Result<upgrade::ServerData> examine_server_data(const Layout& layout, const std::string& saved) {
  using enum upgrade::ServerData;
  if (!TRY(os::is_present(saved + "/state.db"))) return kNotSaved;
  auto store = store::check_snapshot(state_file(layout));
  const int64_t saved_revision = TRY(store::check_snapshot(saved + "/state.db")).revision;
  // A lack of memory or file descriptors may have ended since the first attempt.
  if (!store) store = store::check_snapshot(state_file(layout));
  // A start without a store creates an empty one, and a new mark with it.
  const int64_t least = std::max(TRY(store::RevisionMark::read(state_file(layout))), saved_revision);
  return store && store->revision >= least ? kIntact : kUnusable;
}

Result<bool> restore_damaged_keys(const Layout& layout, const std::string& saved, const std::string& aside) {
  const std::string root = layout.data_dir + "/";
  std::vector<std::string> damaged;
  for (const std::string& file : TRY(data_files_in(saved))) {
    const bool is_id = file == "server/tls/cluster-id";
    if (!is_id && !(file.starts_with("server/tls/") && (file.ends_with(".key") || file.ends_with(".crt")))) continue;
    Result<std::string> read = os::read_file(root + file);
    if (!read) read = os::read_file(root + file);  // One failed read proves no damage.
    const std::string text = read.value_or("");
    const bool is_valid = is_id ? trim(text).size() == kUuidLength : text.find("-----BEGIN ") != std::string::npos;
    // A rotation deletes these certificates, and a start issues them again.
    const bool is_leaf = std::ranges::any_of(
        auth::kLeafNames, [&](const std::string& name) { return file.starts_with("server/tls/" + name + "."); });
    if (!is_valid && (!is_leaf || os::exists(root + file))) damaged.push_back(file);
  }
  if (damaged.empty()) return false;
  for (const std::string& file : damaged) {
    TRY(copy_data_file(saved + "/" + file, root + file + kRollbackSuffix));
    // An unreadable file can only be renamed.
    if (!copy_data_file(root + file, aside + "/" + file)) TRY(os::set_aside(root + file));
  }
  TRY(sync_data(layout));
  for (const std::string& file : damaged) TRY(os::rename_file(root + file + kRollbackSuffix, root + file));
  TRY(sync_data(layout));
  return true;
}

Status prepare_data_rollback(const Layout& layout, const std::string& saved, const std::string& aside) {
  if (TRY(os::is_present(rollback_marker(saved)))) return {};
  Status staged = stage_rollback(layout, saved, aside);
  // The marker may be in place although writing it has failed. All that it vouches for is on the disk then.
  if (staged || os::exists(rollback_marker(saved))) return {};
  for (const std::string& file : data_files_in(saved).value_or(std::vector<std::string>()))
    (void)os::remove_file(layout.data_dir + "/" + file + kRollbackSuffix);
  store::remove_database(state_file(layout) + kRollbackSuffix);
  return staged;
}

Status finish_data_rollback(const Layout& layout, const std::string& saved) {
  const std::vector<std::string> files = TRY(data_files_in(saved));
  // The write-ahead log of a database must not be applied to an older copy of it.
  for (const std::string& file : TRY(data_files_in(layout.data_dir)))
    if ((file.ends_with("-wal") || file.ends_with("-shm")) && std::ranges::count(files, file) == 0)
      TRY(os::remove_file(layout.data_dir + "/" + file));
  for (const std::string& file : files) {
    const std::string path = layout.data_dir + "/" + file;
    if (Status renamed = os::rename_file(path + kRollbackSuffix, path);
        !renamed && !renamed.error().is(Reason::kNotFound))
      return renamed;
  }
  if (TRY(os::is_present(saved + "/state.db"))) {
    TRY(note_lost_writes(layout));
    TRY(note_restored_hub(layout, "the copy from before an upgrade"));
    TRY(roll_back_store(state_file(layout)));
    TRY(store::check_snapshot(state_file(layout)));
  }
  return sync_data(layout);
}

Result<bool> has_files_to_roll_back(const Layout& layout, const std::string& saved) {
  for (const std::string& file : TRY(data_files_in(saved)))
    if (TRY(os::is_present(layout.data_dir + "/" + file + kRollbackSuffix))) return true;
  return false;
}

}  // namespace skerry::app
