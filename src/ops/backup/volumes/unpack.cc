#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <cerrno>

#include "lib/archive/tar_reader.h"
#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "ops/backup/volumes/files.h"

namespace skerry::backup {
namespace {

constexpr int kFolderFlags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
constexpr int64_t kBytesOfName = 256, kBytesOfFolder = 1024;

class Unpacker {
 public:
  Unpacker(archive::Source tar, int root, const UnpackRules& rules)
      : tar_(std::move(tar)), root_(root), rules_(rules) {}

  Result<int> run() {
    for (archive::TarEntry item; TRY(tar_.next(item));)
      if (const Status made = make(item); !made)
        return Error(made.error().reason, item.name.substr(0, 200) + ": " + made.error().message);
    return lessened_;
  }

 private:
  struct Place {
    os::Fd folder;
    std::string name;  // "." for the root
  };

  static Status done(long result, const char* what) { return result < 0 ? errno_error(what, errno) : Status(); }

  Status charge(int64_t bytes) {
    if ((taken_ += bytes) <= rules_.most_bytes) return {};
    return Error(Reason::kRequestEntityTooLarge, "the data exceeds the claim's size");
  }

  // Step by step, so that a link is never one of them.
  Result<Place> place_of(const std::string& path) {
    Place place{os::Fd(::openat(root_, ".", kFolderFlags)), "."};
    for (const std::string_view part : split(path, '/')) {
      if (part == ".." || path.starts_with('/')) return Error(Reason::kInvalid, "the path leads out of the volume");
      if (part.empty() || part == ".") continue;
      if (place.name != ".") {
        if (::mkdirat(place.folder.get(), place.name.c_str(), 0755) == 0) TRY(charge(kBytesOfFolder));
        const int below = ::openat(place.folder.get(), place.name.c_str(), kFolderFlags);
        TRY(done(below, "open a parent directory"));
        place.folder.reset(below);
      }
      place.name = part;
    }
    return place;
  }

  Status make(const archive::TarEntry& item) {
    TRY(charge(kBytesOfName));
    const bool is_whiteout = rules_.layer && item.type == archive::TarEntry::kCharDevice && item.device == 0;
    const bool is_device = item.type == archive::TarEntry::kCharDevice || item.type == archive::TarEntry::kBlockDevice;
    if (item.uid < 0 || item.gid < 0 || (item.uid | item.gid) >> 32 || item.type == archive::TarEntry::kOther ||
        (is_device && !is_whiteout))
      return Error(Reason::kInvalid, "pods are not allowed to create such a file");
    const Place place = TRY(place_of(item.name));
    const int folder = place.folder.get();
    const char* name = place.name.c_str();
    if (is_whiteout) return make_whiteout(folder, name, item);
    if (item.type == archive::TarEntry::kHardLink) {
      const Place first = TRY(place_of(item.link));
      return done(::linkat(first.folder.get(), first.name.c_str(), folder, name, 0), "link");
    }
    os::Fd file;
    if (item.type == archive::TarEntry::kSymlink) {
      TRY(done(::symlinkat(item.link.c_str(), folder, name), "symlink"));
    } else if (item.type == archive::TarEntry::kDirectory) {
      if (::mkdirat(folder, name, 0700) == 0) TRY(charge(kBytesOfFolder));
      file.reset(::openat(folder, name, kFolderFlags));
    } else if (item.type == archive::TarEntry::kFifo) {
      TRY(done(::mkfifoat(folder, name, 0600), "mkfifo"));
      file.reset(::openat(folder, name, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
    } else {
      file.reset(::openat(folder, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    }
    if (item.type != archive::TarEntry::kSymlink) TRY(done(file.get(), "open"));
    if (item.type == archive::TarEntry::kFile) TRY(fill(file.get(), item.size));
    // Before the mode: a new owner takes set-id bits and capabilities away.
    TRY(done(::fchownat(folder, name, static_cast<uid_t>(item.uid), static_cast<gid_t>(item.gid), AT_SYMLINK_NOFOLLOW),
             "chown"));
    if (file) TRY(give_rights(file.get(), item));
    const timespec time{static_cast<time_t>(item.time_s), static_cast<long>(item.time_ns)}, times[] = {time, time};
    return done(::utimensat(folder, name, times, AT_SYMLINK_NOFOLLOW), "set its time");
  }

  // A layer's checksums include the mode and the owner.
  Status make_whiteout(int folder, const char* name, const archive::TarEntry& item) {
    TRY(done(::mknodat(folder, name, S_IFCHR, 0), "mknod"));
    TRY(done(::fchownat(folder, name, static_cast<uid_t>(item.uid), static_cast<gid_t>(item.gid), 0), "chown"));
    return done(::fchmodat(folder, name, item.mode, 0), "chmod");
  }

  Status fill(int file, int64_t size) {
    int64_t offset = 0;
    for (std::string_view data; !(data = TRY(tar_.data(offset))).empty();) {
      // A byte here and a byte there take a block each.
      TRY(charge((std::ssize(data) + 1023) & ~1023));
      for (ssize_t written; !data.empty(); data.remove_prefix(static_cast<size_t>(written)), offset += written)
        TRY(done(written = ::pwrite(file, data.data(), data.size(), offset), "write"));
    }
    return done(::ftruncate(file, size), "set its size");
  }

  Status give_rights(int file, const archive::TarEntry& item) {
    const uint32_t mode = rules_.as_root || item.type == archive::TarEntry::kDirectory ? item.mode : item.mode & 01777;
    bool lessened = mode != item.mode;
    TRY(done(::fchmod(file, mode), "chmod"));
    for (const auto& [name, value] : item.xattrs) {
      TRY(charge(std::ssize(value)));
      if (!is_kept_xattr(name, rules_.layer) || (name.starts_with("security.") && !rules_.as_root)) lessened = true;
      else TRY(done(::fsetxattr(file, name.c_str(), value.data(), value.size(), 0), "set an extended attribute"));
    }
    lessened_ += lessened;
    return {};
  }

  archive::TarReader tar_;
  const int root_;
  const UnpackRules rules_;
  int64_t taken_ = 0;
  int lessened_ = 0;
};

}  // namespace

Result<int> unpack_volume(archive::Source tar, int root, const UnpackRules& rules) {
  const std::unique_ptr<DIR, int (*)(DIR*)> list(::fdopendir(::openat(root, ".", kFolderFlags)), ::closedir);
  if (!list) return errno_error("open the volume", errno);
  while (const dirent* entry = (errno = 0, ::readdir(list.get())))
    if (const std::string_view name = entry->d_name; name != "." && name != "..")
      return Error(Reason::kConflict, "its volume is not empty, and nothing is overwritten");
  if (errno != 0) return errno_error("read the volume", errno);
  return Unpacker(std::move(tar), root, rules).run();
}

}  // namespace skerry::backup
