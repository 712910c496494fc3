#include "store/snapshots/shelves.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <sstream>

#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "store/store/files.h"
#include "store/store/snapshot_edits.h"

namespace skerry::backup {
namespace {

constexpr seconds kTurnPatience{5};
constexpr milliseconds kLookAtLock{50};

// "process 4711 (skerry snapshot save)", as far as the kernel tells.
std::string lock_holder(const os::Fd& file) {
  struct stat st;
  const auto locks = os::read_file("/proc/locks", 1 << 20);
  if (!locks || ::fstat(file.get(), &st) != 0) return "another process";
  const std::string inode = std::to_string(st.st_ino);
  for (std::string_view line : split(*locks, '\n')) {
    // 1: FLOCK  ADVISORY  WRITE 4711 08:01:131074 0 EOF
    std::istringstream words{std::string(line)};
    std::string number, kind, manner, mode, pid, where;
    if (!(words >> number >> kind >> manner >> mode >> pid >> where) || kind != "FLOCK") continue;
    if (where.substr(where.rfind(':') + 1) != inode) continue;
    std::string command = os::read_file("/proc/" + pid + "/cmdline", 4096).value_or("");
    std::replace(command.begin(), command.end(), '\0', ' ');
    return "process " + pid + " (" + std::string(trim(command)) + ")";
  }
  return "another process";
}

Error not_pruned(const SnapshotFile& newest, const Error& why) {
  return Error(Reason::kInvalid,
               "no snapshot is pruned, because the newest, " + newest.name + ", cannot be restored: " + why.message);
}

}  // namespace

Result<os::Fd> lock_folder(const std::string& dir, milliseconds patience) {
  os::Fd folder(::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder) return errno_error("open " + dir, errno);
  while (::flock(folder.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK && errno != EINTR) return errno_error("lock " + dir, errno);
    if (patience.count() <= 0) return Error(Reason::kConflict, dir + " is in use by " + lock_holder(folder));
    sleep_for(kLookAtLock);
    patience -= kLookAtLock;
  }
  return folder;
}

SnapshotFile SnapshotFolder::describe(const std::string& name) const {
  const std::string path = path_of(name);
  SnapshotFile file = snapshot_named(name);
  struct stat st {};
  (void)::stat(path.c_str(), &st);
  if (file.taken == WallTime()) file.taken = WallTime(seconds(st.st_mtim.tv_sec));
  file.bytes = static_cast<uint64_t>(st.st_size);
  if (const auto kept = store::kept_revisions(path)) {
    file.oldest = kept->oldest;
    file.revision = kept->newest;
  }
  if (const auto attached = store::attached_files(path))
    for (const auto& a : *attached)
      if (a.name == kIdentityFile) file.cluster = trim(a.content);
  return file;
}

SnapshotFiles SnapshotFolder::list() const { return checked_list().value_or(SnapshotFiles()); }

Result<SnapshotFiles> SnapshotFolder::checked_list() const {
  SnapshotFiles files;
  for (const std::string& name : TRY(os::list_if_present(dir_))) {
    if (!name.ends_with(".db")) continue;
    const SnapshotFile f = describe(name.substr(0, name.size() - 3));
    const auto is_older = [&](auto& o) { return std::tie(o.taken, o.revision) < std::tie(f.taken, f.revision); };
    files.insert(std::ranges::find_if(files, is_older), f);
  }
  return files;
}

Result<SnapshotFile> SnapshotFolder::add(const std::string& kind,
                                         const std::function<Status(const std::string&)>& write) const {
  TRY(os::make_dirs(dir_, 0700));
  const os::Fd turn = TRY(lock_folder(dir_, kTurnPatience));
  const std::string draft = dir_ + "/unfinished";
  store::remove_database(draft);
  TRY(write(draft));
  const std::string name =
      kind + "-" + compact_time(clock_.now()) + "-r" + std::to_string(TRY(store::kept_revisions(draft)).newest);
  TRY(store::publish_file(draft, path_of(name)));
  return describe(name);
}

Status SnapshotFolder::prune(const std::string& cluster, int64_t revision, Retention keep) const {
  const SnapshotFiles files = up_to_revision(list(), revision),
                      expired = superfluous(files, cluster, keep, clock_.now());
  const auto newest = expired.empty() ? std::nullopt : newest_of_series(files, expired.front());
  if (!newest) return {};
  if (const auto checked = store::check_snapshot(path_of(newest->name)); !checked)
    return not_pruned(*newest, checked.error());
  for (const SnapshotFile& file : expired) TRY(os::remove_file(path_of(file.name)));
  return {};
}

Result<SnapshotFiles> list_snapshots(Bucket& bucket, const std::string& cluster) {
  SnapshotFiles files;
  for (const Bucket::Entry& entry : TRY(bucket.list(cluster.empty() ? "" : cluster + "/")))
    if (auto file = snapshot_in_bucket(entry.name)) {
      file->bytes = entry.bytes;
      files.push_back(std::move(*file));
    }
  return files;
}

Status send_snapshot(Bucket& bucket, const SnapshotFolder& folder, const SnapshotFile& file) {
  if (file.cluster.empty()) return internal_error(file.name + " does not identify its cluster");
  // It may have lain there for long.
  (void)TRY(store::check_snapshot(folder.path_of(file.name)));
  return bucket.put(name_in_bucket(file), TRY(archive::open_source(folder.path_of(file.name))));
}

Status prune_bucket(Bucket& bucket, const SnapshotFolder& folder, const SnapshotFiles& there,
                    const SnapshotFiles& expired, const std::string& just_sent) {
  const auto newest = expired.empty() ? std::nullopt : newest_of_series(there, expired.front());
  if (!newest) return {};
  if (Status read = newest->name == just_sent ? Status() : bucket.verify(name_in_bucket(*newest)); !read) {
    if (!read.error().is(Reason::kInvalid) && !read.error().is(Reason::kBadRequest)) return read;
    // One that may only have another passphrase is not overwritten.
    if (read.error().is(Reason::kBadRequest) || !store::check_snapshot(folder.path_of(newest->name)))
      return not_pruned(*newest, read.error());
    TRY(send_snapshot(bucket, folder, *newest));
  }
  for (const SnapshotFile& file : expired) TRY(bucket.remove(name_in_bucket(file)));
  return {};
}

}  // namespace skerry::backup
