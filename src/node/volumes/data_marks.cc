#include "node/volumes/data_marks.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <string_view>
#include <utility>

#include "lib/base/clock.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "node/volumes/copy_number.h"

namespace skerry::agent {
namespace {

constexpr const char* kDataMarkAttribute = "trusted.skerry.data";
constexpr int kVolumeRootFlags = O_RDONLY | O_DIRECTORY | O_NOATIME | O_CLOEXEC;
constexpr std::pair<DataMark, std::string_view> kDataMarkNames[] = {{DataMark::kNew, "new"},
                                                                    {DataMark::kAccepted, "accepted"},
                                                                    {DataMark::kHasFiles, "has-files"},
                                                                    {DataMark::kEmptiedByPod, "emptied"}};

std::string filling_marker(const std::string& path) { return path + ".restoring"; }
std::string filled_marker(const std::string& path) { return path + ".restored"; }

// O_NOATIME is refused where root does not own the files, as on some network file systems.
os::Fd open_root_at(int parent, const char* name) {
  os::Fd root(::openat(parent, name, kVolumeRootFlags));
  if (!root && errno == EPERM) root.reset(::openat(parent, name, kVolumeRootFlags & ~O_NOATIME));
  return root;
}

// Without a number, the volume would look like an image from before its first node backup.
void mark_as_replaced(int root) {
  const std::string number = std::to_string(-(SystemClock().now().time_since_epoch() / milliseconds(1)));
  (void)::fsetxattr(root, kCopyNumberAttribute, number.data(), number.size(), XATTR_CREATE);
}

}  // namespace

Result<os::Fd> open_volume_root(const std::string& directory) {
  os::Fd root = open_root_at(AT_FDCWD, directory.c_str());
  if (!root) return errno_error("open " + directory, errno);
  return root;
}

Result<bool> is_empty_volume(int root) {
  os::Fd own = open_root_at(root, ".");
  const std::unique_ptr<DIR, int (*)(DIR*)> list(own ? ::fdopendir(own.release()) : nullptr, ::closedir);
  if (!list) return errno_error("list the volume", errno);
  errno = 0;
  while (const dirent* entry = ::readdir(list.get()))
    if (const std::string_view name = entry->d_name; name != "." && name != "..") return false;
  if (errno != 0) return errno_error("list the volume", errno);
  return true;
}

DataMark data_mark(int root) {
  char value[32];
  const ssize_t size = ::fgetxattr(root, kDataMarkAttribute, value, sizeof value);
  if (size < 0) return errno == ENOTSUP ? DataMark::kUnsupported : DataMark::kNone;
  for (const auto& [mark, name] : kDataMarkNames)
    if (name == std::string_view(value, static_cast<size_t>(size))) return mark;
  return DataMark::kNone;
}

Status set_data_mark(int root, DataMark mark) {
  if (mark == DataMark::kAccepted) mark_as_replaced(root);
  for (const auto& [known, name] : kDataMarkNames)
    if (known == mark &&
        (::fsetxattr(root, kDataMarkAttribute, name.data(), name.size(), 0) != 0 || ::fsync(root) != 0))
      return errno_error("mark the volume", errno);
  return {};
}

Status mark_restored(int root, DataMark if_empty) {
  const bool empty = TRY(is_empty_volume(root));
  mark_as_replaced(root);
  // A volume that cannot be marked is not checked for being empty (DataGuard).
  (void)set_data_mark(root, empty ? if_empty : DataMark::kHasFiles);
  return {};
}

Result<RestoreStage> restore_stage(const std::string& path) {
  if (TRY(os::is_present(filling_marker(path)))) return RestoreStage::kFilling;
  return TRY(os::is_present(filled_marker(path))) ? RestoreStage::kFilled : RestoreStage::kNone;
}

Status check_not_half_restored(const std::string& path) {
  struct stat marker {};  // An administrator's own data may have that name.
  if (::lstat(filling_marker(path).c_str(), &marker) != 0 || !S_ISREG(marker.st_mode) || marker.st_size > 0) return {};
  return Error(Reason::kGone, "a restore into " + path + " has not finished. To accept incomplete data, delete " +
                                  filling_marker(path) + " on the node");
}

Status set_restore_stage(const std::string& path, RestoreStage stage) {
  if (stage == TRY(restore_stage(path))) return {};
  if (stage == RestoreStage::kFilled) {
    TRY(os::rename_file(filling_marker(path), filled_marker(path)));
  } else if (stage == RestoreStage::kFilling) {
    const os::Fd marker(::open(filling_marker(path).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    if (!marker) return errno_error("create " + filling_marker(path), errno);
  } else {
    TRY(os::remove_file(filled_marker(path)));
    TRY(os::remove_file(filling_marker(path)));
  }
  return os::sync_directory(path.substr(0, path.rfind('/') + 1));
}

}  // namespace skerry::agent
