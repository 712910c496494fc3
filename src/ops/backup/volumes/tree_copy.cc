#include "ops/backup/volumes/tree_copy.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/limits.h>
#include <sys/ioctl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/os/each_name.h"
#include "lib/os/files.h"
#include "ops/backup/volumes/files.h"

namespace skerry::backup {
namespace {

constexpr int64_t kComparedAtOnce = 128 << 10, kBytesOfEntry = 4096;
// The limits of pack_volume(), so that every snapshot can be backed up.
constexpr size_t kLongestCopiedPath = 4000;
constexpr int kDeepestCopied = 200;

Status checked_call(long result, const std::string& what) { return result < 0 ? errno_error(what, errno) : Status(); }
std::string path_of_descriptor(int fd) { return "/proc/self/fd/" + std::to_string(fd); }

// Without O_NONBLOCK, a pipe or the lease of a frozen process would be waited for.
os::Fd reopen_for_reading(int place) {
  constexpr int kFlags = O_RDONLY | O_NONBLOCK | O_CLOEXEC;
  os::Fd file(::open(path_of_descriptor(place).c_str(), kFlags | O_NOATIME));
  return file || errno != EPERM ? std::move(file) : os::Fd(::open(path_of_descriptor(place).c_str(), kFlags));
}

Status remove_entry(int directory, const std::string& name) {
  return os::remove_tree(path_of_descriptor(directory) + "/./" + name);
}

// What lies beyond the end of the file reads as zeros: it may be truncated meanwhile.
Status read_block(int file, int64_t offset, std::string& block) {
  for (size_t have = 0; have < block.size();) {
    const ssize_t got = ::pread(file, block.data() + have, block.size() - have, offset + static_cast<int64_t>(have));
    if (got < 0) return errno_error("read", errno);
    if (got == 0) std::fill(block.begin() + static_cast<ptrdiff_t>(have), block.end(), '\0');
    have = got == 0 ? block.size() : have + static_cast<size_t>(got);
  }
  return {};
}

Status write_block(int file, int64_t offset, std::string_view block) {
  TRY(checked_call(::lseek(file, offset, SEEK_SET), "seek"));
  return os::write_all(file, block);
}

// Beyond `old_size`, the target has nothing to compare with.
Status update_range(int from, int to, int64_t at, int64_t end, int64_t old_size, const BeforeWrite& before_write) {
  std::string wanted, present;
  for (; at < end; at += std::ssize(wanted)) {
    wanted.resize(static_cast<size_t>(std::min(end - at, kComparedAtOnce)));
    TRY(read_block(from, at, wanted));
    if (at < old_size) {
      present.resize(wanted.size());
      TRY(read_block(to, at, present));
      if (present == wanted) continue;
    }
    TRY(before_write(std::ssize(wanted)));
    TRY(write_block(to, at, wanted));
  }
  return {};
}

Result<std::map<std::string, std::string>> kept_xattrs_of(int file) {
  std::map<std::string, std::string> found;
  const ssize_t needed = ::flistxattr(file, nullptr, 0);
  if (needed == 0 || (needed < 0 && errno == ENOTSUP)) return found;
  std::string names(XATTR_LIST_MAX, '\0'), value(XATTR_SIZE_MAX, '\0');
  const ssize_t listed = ::flistxattr(file, names.data(), names.size());
  TRY(checked_call(listed, "list extended attributes"));
  names.resize(static_cast<size_t>(listed));
  for (const std::string_view name : split(names, '\0')) {
    if (!is_kept_xattr(name)) continue;
    const ssize_t size = ::fgetxattr(file, name.data(), value.data(), value.size());
    if (size < 0 && errno == ENODATA) continue;
    TRY(checked_call(size, "read an extended attribute"));
    found.emplace(name, value.substr(0, static_cast<size_t>(size)));
  }
  return found;
}

// The owner comes first, because a change of it clears set-ID bits and capabilities.
Status copy_attributes(int from, int to, const struct stat& st) {
  TRY(checked_call(::fchown(to, st.st_uid, st.st_gid), "chown"));
  TRY(checked_call(::fchmod(to, st.st_mode & 07777), "chmod"));
  const auto wanted = TRY(kept_xattrs_of(from));
  const auto present = TRY(kept_xattrs_of(to));
  for (const auto& [name, value] : present)
    if (!wanted.contains(name)) TRY(checked_call(::fremovexattr(to, name.c_str()), "remove an extended attribute"));
  for (const auto& [name, value] : wanted)
    TRY(checked_call(::fsetxattr(to, name.c_str(), value.data(), value.size(), 0), "set an extended attribute"));
  const timespec times[] = {st.st_atim, st.st_mtim};
  return checked_call(::futimens(to, times), "set the time");
}

uint64_t version_hash(const std::string& path, const struct stat& st) {
  const int64_t numbers[] = {static_cast<int64_t>(st.st_ino), st.st_size, st.st_ctim.tv_sec, st.st_ctim.tv_nsec};
  const std::string digest =
      crypt::Sha256().add({reinterpret_cast<const char*>(numbers), sizeof numbers}).add(path).bytes();
  uint64_t hash = 0;
  std::memcpy(&hash, digest.data(), sizeof hash);
  return hash;
}

}  // namespace

bool reflink_file(int from, int to) { return ::ioctl(to, FICLONE, from) == 0; }

Status update_file(int from, int to, const BeforeWrite& before_write) {
  struct stat source {
  }, target{};
  if (::fstat(from, &source) != 0 || ::fstat(to, &target) != 0) return errno_error("stat", errno);
  const int64_t size = source.st_size, old_size = std::min(target.st_size, source.st_size);
  TRY(checked_call(::ftruncate(to, size), "set the size"));
  for (int64_t at = 0; at < size;) {
    int64_t data = ::lseek(from, at, SEEK_DATA);
    data = data < 0 && errno == ENXIO ? size : std::clamp(data, at, size);
    const bool clears = at < std::min(data, old_size);
    if (clears && ::fallocate(to, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, at, data - at) != 0)
      TRY(update_range(from, to, at, std::min(data, old_size), old_size, before_write));
    const int64_t hole = ::lseek(from, data, SEEK_HOLE);
    at = hole > data ? std::min(hole, size) : size;
    TRY(update_range(from, to, data, at, old_size, before_write));
  }
  return {};
}

int flush_source(int root) { return ::syncfs(root) == 0 ? 0 : ::syncfs(root); }

// A write through a mapping changes the ctime only if its page was clean, so all pages are cleaned first.
Status TreeCopy::prepare(int64_t settled_before) {
  const os::Fd root = reopen_for_reading(source_);
  TRY(checked_call(root ? flush_source(root.get()) : -1, "flush the volume"));
  return pass(settled_before);
}

Status TreeCopy::finish() { return pass(INT64_MIN); }

std::string TreeCopy::progress() const {
  return {reinterpret_cast<const char*>(settled_.data()), settled_.size() * sizeof(uint64_t)};
}

void TreeCopy::resume(std::string_view progress) {
  settled_.resize(progress.size() / sizeof(uint64_t));
  std::copy_n(progress.data(), settled_.size() * sizeof(uint64_t), reinterpret_cast<char*>(settled_.data()));
}

Status TreeCopy::pass(int64_t settled_before) {
  settled_before_ = settled_before;
  bytes_read_ = left_out_ = 0;
  linked_.clear();
  const Status copied = copy({.place = source_, .parent = target_, .name = ".", .path = "."});
  settled_ = std::exchange(settling_, {});
  std::ranges::sort(settled_);
  return copied;
}

bool TreeCopy::is_left_out(const struct stat& st) const {
  return S_ISSOCK(st.st_mode) || S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode) ||
         (S_ISDIR(st.st_mode) && st.st_dev != device_);
}

Status TreeCopy::copy(Entry entry) {
  const struct stat& st = entry.st;
  TRY(checked_call(::fstat(entry.place, &entry.st), entry.path));
  if (entry.path.size() > kLongestCopiedPath || entry.depth > kDeepestCopied)
    return Error(Reason::kInvalid, entry.path.substr(0, 200) + "... is nested too deeply");
  if (entry.depth == 0) device_ = st.st_dev;
  if (is_left_out(st)) {
    left_out_ += !S_ISSOCK(st.st_mode);
    return remove_entry(entry.parent, entry.name);
  }
  if (S_ISDIR(st.st_mode)) return copy_directory(entry);
  if (st.st_nlink > 1) {
    // An inode's number may be reused during a pass. Such a link is corrected by the next, as it is never settled.
    const auto [first, is_first] = linked_.try_emplace(st.st_ino, entry.path);
    if (!is_first) return copy_link(entry, first->second);
  }
  const uint64_t version = version_hash(entry.path, st);
  struct stat present {};
  const bool exists = ::fstatat(entry.parent, entry.name.c_str(), &present, AT_SYMLINK_NOFOLLOW) == 0;
  const bool is_settled = exists && std::ranges::binary_search(settled_, version);
  if (!is_settled) {
    const bool is_reused = exists && S_ISREG(st.st_mode) && S_ISREG(present.st_mode) && present.st_nlink == 1;
    if (exists && !is_reused) TRY(remove_entry(entry.parent, entry.name));
    if (const Status copied = copy_leaf(entry); !copied)
      return Error(copied.error().reason, entry.path.substr(0, 200) + ": " + copied.error().message);
  }
  if (is_settled || st.st_ctim.tv_sec < settled_before_) settling_.push_back(version);
  return {};
}

Status TreeCopy::copy_directory(const Entry& entry) {
  const auto open_target = [&] {
    return os::Fd(::openat(entry.parent, entry.name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  };
  const os::Fd from = reopen_for_reading(entry.place);
  TRY(checked_call(from.get(), entry.path));
  os::Fd to = open_target();
  if (to) {
    TRY(os::for_each_name(path_of_descriptor(to.get()), [&](const std::string& name) {
      struct stat ignored {};
      return ::fstatat(from.get(), name.c_str(), &ignored, AT_SYMLINK_NOFOLLOW) == 0 ? Status()
                                                                                     : remove_entry(to.get(), name);
    }));
  } else {
    TRY(remove_entry(entry.parent, entry.name));
    TRY(before_write_(kBytesOfEntry));
    TRY(checked_call(::mkdirat(entry.parent, entry.name.c_str(), 0700), entry.path));
    to = open_target();
    TRY(checked_call(to.get(), entry.path));
  }
  TRY(os::for_each_name(path_of_descriptor(from.get()), [&](const std::string& name) -> Status {
    const os::Fd place(::openat(from.get(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    if (!place) return errno == ENOENT ? Status() : errno_error(entry.path + "/" + name, errno);
    return copy({place.get(), to.get(), name, entry.path + "/" + name, {}, entry.depth + 1});
  }));
  return copy_attributes(from.get(), to.get(), entry.st);
}

Status TreeCopy::copy_link(const Entry& entry, const std::string& first) {
  // A directory that is renamed during a pass may be listed twice, or may have been replaced since.
  const auto original = os::open_in_root(path_of_descriptor(target_), first, O_PATH | O_NOFOLLOW);
  if (first == entry.path || (!original && settled_before_ != INT64_MIN)) return {};
  if (!original) return original.error();
  TRY(remove_entry(entry.parent, entry.name));
  const int linked = ::linkat(AT_FDCWD, path_of_descriptor(original->get()).c_str(), entry.parent, entry.name.c_str(),
                              AT_SYMLINK_FOLLOW);
  return checked_call(linked, entry.path);
}

Status TreeCopy::copy_leaf(const Entry& entry) {
  const struct stat& st = entry.st;
  const char* name = entry.name.c_str();
  TRY(before_write_(kBytesOfEntry));
  if (S_ISLNK(st.st_mode)) {
    char text[PATH_MAX + 1] = {};
    TRY(checked_call(::readlinkat(entry.place, "", text, PATH_MAX), "readlink"));
    TRY(checked_call(::symlinkat(text, entry.parent, name), "symlink"));
  } else if (S_ISFIFO(st.st_mode)) {  // It is not opened, which would wake its writer.
    TRY(checked_call(::mkfifoat(entry.parent, name, 0600), "mkfifo"));
    TRY(checked_call(::fchmodat(entry.parent, name, st.st_mode & 0777, 0), "chmod"));
  }
  if (!S_ISREG(st.st_mode)) {
    TRY(checked_call(::fchownat(entry.parent, name, st.st_uid, st.st_gid, AT_SYMLINK_NOFOLLOW), "chown"));
    const timespec times[] = {st.st_atim, st.st_mtim};
    return checked_call(::utimensat(entry.parent, name, times, AT_SYMLINK_NOFOLLOW), "set the time");
  }
  const os::Fd from = reopen_for_reading(entry.place);
  TRY(checked_call(from.get(), "open"));
  const os::Fd to(::openat(entry.parent, name, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  TRY(checked_call(to.get(), "create"));
  bytes_read_ += st.st_size;
  // Without reflinks, a file of an earlier copy must not be truncated, or all of it would be written again.
  if (!std::exchange(has_tried_reflink_, true)) reflinks_ = reflink_file(from.get(), to.get()) || errno == EINVAL;
  // A reflink does not shorten its target.
  if (reflinks_) TRY(checked_call(::ftruncate(to.get(), 0), "truncate"));
  reflinks_ = reflinks_ && reflink_file(from.get(), to.get());
  if (!reflinks_) TRY(update_file(from.get(), to.get(), before_write_));
  return copy_attributes(from.get(), to.get(), st);
}

}  // namespace skerry::backup
