#include <dirent.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cerrno>
#include <map>

#include "lib/archive/tar_writer.h"
#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "ops/backup/volumes/files.h"

namespace skerry::backup {
namespace {

constexpr size_t kLongestPacked = 4000, kMostExtents = 100'000, kMostXattrBytes = 512 << 10;
constexpr int kDeepestPacked = 200;
constexpr int64_t kBytesOfHead = 2048;

class Packer {
 public:
  Packer(int64_t spare_bytes, const Sink& out, bool layer) : out_(out), layer_(layer), allowed_(spare_bytes) {}

  // What `place` (O_PATH) is, it stays, whatever is done to its name.
  Status add(int place, const std::string& name, int depth) {
    struct stat st;
    if (::fstat(place, &st) != 0) return errno_error(name, errno);
    if (name.size() > kLongestPacked || depth > kDeepestPacked)
      return Error(Reason::kInvalid, name.substr(0, 200) + "... is nested too deeply");
    if (depth == 0) device_ = st.st_dev;
    if (S_ISSOCK(st.st_mode)) return {};
    archive::TarEntry item{.name = name,
                           .mode = st.st_mode & 07777,
                           .uid = st.st_uid,
                           .gid = st.st_gid,
                           .time_s = st.st_mtim.tv_sec,
                           .time_ns = st.st_mtim.tv_nsec};
    if (layer_ && S_ISCHR(st.st_mode) && st.st_rdev == 0) {
      item.type = archive::TarEntry::kCharDevice;
      return put(archive::tar_header(item));
    }
    // On some file systems a file may have a device of its own, but no folder.
    if (S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode) || (S_ISDIR(st.st_mode) && st.st_dev != device_)) {
      ++left_out;
      return {};
    }
    if (!S_ISDIR(st.st_mode) && st.st_nlink > 1)
      if (const auto [first, is_first] = linked_.try_emplace(st.st_ino, name); !is_first) {
        item.type = archive::TarEntry::kHardLink;
        item.link = first->second;
        return put(archive::tar_header(item));
      }
    allowed_ += 2 * 512 * int64_t{st.st_blocks} + kBytesOfHead;
    if (S_ISLNK(st.st_mode) || S_ISFIFO(st.st_mode)) {
      item.type = S_ISLNK(st.st_mode) ? archive::TarEntry::kSymlink : archive::TarEntry::kFifo;
      const ssize_t length = S_ISLNK(st.st_mode) ? ::readlinkat(place, "", buffer_.data(), buffer_.size()) : 0;
      if (length < 0) return errno_error(name, errno);
      item.link = buffer_.substr(0, static_cast<size_t>(length));
      return put(archive::tar_header(item));
    }
    // Without O_NONBLOCK the lease of a frozen process would be waited for.
    os::Fd file(::open(("/proc/self/fd/" + std::to_string(place)).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (!file) return errno_error(name, errno);
    TRY(read_xattrs(file.get(), item));
    if (S_ISREG(st.st_mode)) {
      item.size = st.st_size;
      return add_file(file.get(), item);
    }
    TRY(add_children(std::move(file), name, depth));
    item.type = archive::TarEntry::kDirectory;
    return put(archive::tar_header(item));
  }

  int left_out = 0;

 private:
  Status put(std::string_view bytes) {
    if ((allowed_ -= std::ssize(bytes)) >= 0) return out_(bytes);
    return Error(Reason::kRequestEntityTooLarge, "its links or holes make a copy far larger than the claim");
  }

  Status read_xattrs(int file, archive::TarEntry& item) {
    const ssize_t listed = ::flistxattr(file, buffer_.data(), XATTR_LIST_MAX);
    if (listed < 0 && errno != ENOTSUP) return errno_error("attributes of " + item.name, errno);
    const std::string names = buffer_.substr(0, static_cast<size_t>(std::max<ssize_t>(listed, 0)));
    size_t all = 0;
    for (const std::string_view name : split(names, '\0')) {
      if (!is_kept_xattr(name, layer_)) continue;
      const ssize_t size = ::fgetxattr(file, name.data(), buffer_.data(), XATTR_SIZE_MAX);
      if (size < 0 && errno == ENODATA) continue;
      if (size < 0 || (all += name.size() + static_cast<size_t>(size)) > kMostXattrBytes)
        return errno_error("attributes of " + item.name, size < 0 ? errno : E2BIG);
      item.xattrs.emplace_back(name, buffer_.substr(0, static_cast<size_t>(size)));
    }
    return {};
  }

  Status add_children(os::Fd folder, const std::string& name, int depth) {
    const std::unique_ptr<DIR, int (*)(DIR*)> list(::fdopendir(folder.release()), ::closedir);
    if (!list) return errno_error(name, errno);
    while (const dirent* entry = (errno = 0, ::readdir(list.get()))) {
      const std::string child = entry->d_name;
      if (child == "." || child == "..") continue;
      const os::Fd place(::openat(::dirfd(list.get()), child.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
      if (place) TRY(add(place.get(), name + "/" + child, depth + 1));
      else if (errno != ENOENT) return errno_error(name + "/" + child, errno);
    }
    return errno == 0 ? Status() : errno_error(name, errno);
  }

  // What cannot be told apart counts as data.
  static std::vector<archive::Extent> extents_of(int file, int64_t size) {
    std::vector<archive::Extent> extents;
    for (int64_t at = 0; at < size;) {
      int64_t from = ::lseek(file, at, SEEK_DATA);
      if (from >= size || (from < 0 && errno == ENXIO)) break;
      from = std::max(from, at);
      const int64_t hole = extents.size() < kMostExtents ? ::lseek(file, from, SEEK_HOLE) : size;
      at = hole > from ? std::min(hole, size) : size;
      extents.push_back({from, at - from});
    }
    return extents;
  }

  Status add_file(int file, const archive::TarEntry& item) {
    const std::vector<archive::Extent> extents = extents_of(file, item.size);
    int64_t data = 0;
    for (const archive::Extent& extent : extents) data += extent.bytes;
    TRY(put(archive::tar_header(item, data < item.size ? &extents : nullptr)));
    for (archive::Extent left : extents)
      while (left.bytes > 0) {
        const auto wanted = static_cast<size_t>(std::min(left.bytes, static_cast<int64_t>(buffer_.size())));
        ssize_t got = ::pread(file, buffer_.data(), wanted, left.offset);
        if (got < 0) return errno_error(item.name, errno);
        if (got == 0) {  // somebody who is not frozen has cut it
          std::ranges::fill(buffer_, '\0');
          got = static_cast<ssize_t>(wanted);
        }
        TRY(put(std::string_view(buffer_.data(), static_cast<size_t>(got))));
        left = {left.offset + got, left.bytes - got};
      }
    return put(archive::tar_padding(data));
  }

  const Sink& out_;
  const bool layer_;
  int64_t allowed_;
  dev_t device_ = 0;
  std::map<ino_t, std::string> linked_;
  std::string buffer_ = std::string(256 << 10, '\0');
};

}  // namespace

Result<int> pack_volume(int root, int64_t spare_bytes, const Sink& out, bool layer) {
  Packer packer(spare_bytes, out, layer);
  TRY(packer.add(root, ".", 0));
  TRY(out(archive::tar_end()));
  return packer.left_out;
}

}  // namespace skerry::backup
