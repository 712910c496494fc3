#include "node/volumes/csi/mount_list.h"

#include <filesystem>

#include "kube/auth/certificates.h"
#include "node/common/files.h"

namespace skerry::agent::csi {

std::string MountList::file_of(const std::string& path) const { return directory_ + "/" + auth::sha256_hex(path); }

Status MountList::add(const std::string& path) const {
  // As the table of mounts has it. The place itself is not looked at: it may not answer.
  const std::filesystem::path place(path);
  std::error_code failed;
  const std::string real = std::filesystem::canonical(place.parent_path(), failed) / place.filename();
  if (failed) return errno_error(path, failed.value());
  if (read_file(file_of(path)).value_or(std::string()) == real) return {};
  TRY(make_directories(directory_, 0700));
  return write_file_atomic(file_of(path), real);
}

Status MountList::remove(const std::string& path) const { return os::remove_file(file_of(path)); }

Status MountList::unmount_all() const {
  Status result;
  for (const std::string& name : list_directory(directory_)) {
    const std::string path = read_file(directory_ + "/" + name).value_or(std::string());
    if (!path.starts_with('/')) continue;  // emptied by a power cut
    if (Status unmounted = unmount_below(path); !unmounted) result = unmounted;
  }
  return result;
}

}  // namespace skerry::agent::csi
