#include "store/snapshots/directory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/fstab.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {
namespace {

// Files are written in this directory, and renamed when they are complete.
constexpr char kDraftDirectory[] = ".unfinished/";
constexpr time_t kDraftLifetimeS = 86'400;
constexpr int kDeepestObject = 8;

std::string file_name_of(const std::string& name) { return name.substr(name.rfind('/') + 1); }

Result<std::vector<std::string>> names_in(const os::Fd& directory) {
  return os::list_directory("/proc/self/fd/" + std::to_string(directory.get()));
}

// The time is that of a new file, because a file server has its own clock.
void remove_abandoned_drafts(const os::Fd& drafts, const os::Fd& new_file) {
  struct stat now {};
  if (::fstat(new_file.get(), &now) != 0) return;
  for (const std::string& name : names_in(drafts).value_or(std::vector<std::string>())) {
    struct stat draft {};
    if (::fstatat(drafts.get(), name.c_str(), &draft, AT_SYMLINK_NOFOLLOW) == 0 &&
        draft.st_mtime < now.st_mtime - kDraftLifetimeS)
      ::unlinkat(drafts.get(), name.c_str(), 0);
  }
}

// Some network file systems cannot sync a directory.
bool sync_entries(const os::Fd& directory) { return ::fsync(directory.get()) == 0 || errno == EINVAL; }

Error repository_stopped() { return Error(Reason::kServiceUnavailable, "the server is stopping"); }

}  // namespace

Error DirectoryRepository::failure(const char* action, const std::string& name) const {
  const int number = errno;
  Error error(number == ENOENT && !name.empty() ? Reason::kNotFound : Reason::kServiceUnavailable,
              errno_error(std::string(action) + " " + root_ + "/" + name, number).message);
  if (number == ENOSPC || number == EDQUOT) error.code = kRepositoryFull;
  return error;
}

Result<os::Fd> DirectoryRepository::open_parent(const std::string& name, IfMissing missing) const {
  if (stopped_) return repository_stopped();
  std::vector<std::string_view> parts = split(name, '/');
  if (std::ranges::count(parts, "..") > 0) return Error(Reason::kBadRequest, in_quotes(name) + " is not a valid name");
  parts.pop_back();
  os::Fd directory(::open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory) return failure("open the backup directory", "");
  TRY(os::check_fstab_mounts(root_));  // After the open, which starts an automount.
  for (const std::string_view view : parts) {
    const std::string part(view);
    if (missing == IfMissing::kCreate) {
      const bool exists =
          ::mkdirat(directory.get(), part.c_str(), 0700) == 0 ? sync_entries(directory) : errno == EEXIST;
      if (!exists) return failure("create", name);
    }
    os::Fd inner(::openat(directory.get(), part.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!inner) return failure("open", name);
    directory = std::move(inner);
  }
  return directory;
}

Status DirectoryRepository::collect(const std::string& prefix, std::vector<Entry>& entries) const {
  const Result<os::Fd> directory = open_parent(prefix);
  if (!directory) return directory.error().is(Reason::kNotFound) ? Status() : directory.error();
  const std::vector<std::string> files = TRY(names_in(*directory));
  for (const std::string& file : files) {
    const std::string name = prefix.substr(0, prefix.rfind('/') + 1) + file;
    if (!name.starts_with(prefix) || file.starts_with('.') || file != printable(file)) continue;
    struct stat found {};
    if (::fstatat(directory->get(), file.c_str(), &found, AT_SYMLINK_NOFOLLOW) != 0 && errno != ENOENT)
      return failure("read", name);
    if (S_ISREG(found.st_mode)) entries.push_back({name, static_cast<uint64_t>(found.st_size)});
    if (S_ISDIR(found.st_mode) && std::ranges::count(name, '/') < kDeepestObject) TRY(collect(name + "/", entries));
  }
  return {};
}

Result<std::vector<Repository::Entry>> DirectoryRepository::list(const std::string& prefix) {
  std::vector<Entry> entries;
  TRY(collect(prefix, entries));
  return entries;
}

Result<std::string> DirectoryRepository::get_range(const std::string& name, uint64_t offset, uint64_t bytes) {
  const Result<os::Fd> parent = open_parent(name);
  if (!parent) return parent.error();
  const os::Fd file(
      ::openat(parent->get(), file_name_of(name).c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (!file || ::lseek(file.get(), static_cast<off_t>(offset), SEEK_SET) < 0) return failure("open", name);
  // A verification has to read the disk, and not the page cache.
  (void)::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
  auto range = archive::Portions(archive::descriptor_source(file.get())).take(static_cast<size_t>(bytes));
  if (range) return range;
  return Error(Reason::kInvalid, root_ + "/" + name + ": " + range.error().message);
}

Status DirectoryRepository::fill(int file, const std::string& name, const archive::Source& bytes) const {
  for (std::string_view piece = TRY(bytes()); !piece.empty(); piece = TRY(bytes())) {
    if (stopped_) return repository_stopped();
    while (!piece.empty()) {
      const ssize_t written = ::write(file, piece.data(), piece.size());
      if (written < 0 && errno != EINTR) return failure("write", name);
      if (written > 0) piece.remove_prefix(static_cast<size_t>(written));
    }
  }
  return ::fsync(file) == 0 ? Status() : failure("write", name);
}

Status DirectoryRepository::write_draft(const std::string& draft, uint64_t offset, const archive::Source& bytes) {
  const Result<os::Fd> drafts = open_parent(kDraftDirectory, IfMissing::kCreate);
  if (!drafts) return drafts.error();
  const int flags = O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC | (offset == 0 ? O_CREAT | O_EXCL : 0);
  const os::Fd file(::openat(drafts->get(), draft.c_str(), flags, 0600));
  if (!file || ::lseek(file.get(), static_cast<off_t>(offset), SEEK_SET) < 0)
    return failure("create", kDraftDirectory + draft);
  if (offset == 0) remove_abandoned_drafts(*drafts, file);
  return fill(file.get(), kDraftDirectory + draft, bytes);
}

Status DirectoryRepository::publish_draft(const std::string& draft, const std::string& name) {
  const Result<os::Fd> parent = open_parent(name, IfMissing::kCreate);
  if (!parent) return parent.error();
  const Result<os::Fd> drafts = open_parent(kDraftDirectory);
  if (!drafts) return drafts.error();
  const bool is_renamed = ::renameat(drafts->get(), draft.c_str(), parent->get(), file_name_of(name).c_str()) == 0;
  return is_renamed && sync_entries(*parent) ? Status() : failure("write", name);
}

Status DirectoryRepository::discard_draft(const std::string& draft) {
  return DirectoryRepository(root_, {}).remove(kDraftDirectory + draft);  // This one may have been stopped.
}

Status DirectoryRepository::write(const std::string& name, archive::Source bytes, int64_t /*expected_size*/) {
  const std::string draft = SystemRandom().uuid();
  Status written = write_draft(draft, 0, bytes);
  if (written) written = publish_draft(draft, name);
  if (!written) (void)discard_draft(draft);
  return written;
}

// It syncs, so that an index cannot come back after a power cut when its packs are gone.
Status DirectoryRepository::remove(const std::string& name) {
  const Result<os::Fd> parent = open_parent(name);
  if (!parent) return parent.error().is(Reason::kNotFound) ? Status() : parent.error();
  const bool is_gone =
      ::unlinkat(parent->get(), file_name_of(name).c_str(), 0) == 0 ? sync_entries(*parent) : errno == ENOENT;
  return is_gone ? Status() : failure("delete", name);
}

}  // namespace skerry::backup
