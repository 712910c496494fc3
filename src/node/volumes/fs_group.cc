#include "node/volumes/fs_group.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "lib/os/each_name.h"
#include "lib/os/fd.h"

namespace skerry::agent {
namespace {

constexpr int kDeepestInVolume = 256;  // each level is two open files

mode_t group_bits(const struct stat& st) { return S_ISDIR(st.st_mode) ? 02770 : S_ISLNK(st.st_mode) ? 0 : 0660; }

bool is_of_group(const struct stat& st, gid_t group) {
  return st.st_gid == group && (st.st_mode & group_bits(st)) == group_bits(st);
}

Status give_tree(const os::Fd& fd, const struct stat& st, gid_t group, int depth) {
  if (depth > kDeepestInVolume) return Error(Reason::kInvalid, "fsGroup: directories are nested too deeply");
  const std::string self = "/proc/self/fd/" + std::to_string(fd.get());
  if (S_ISDIR(st.st_mode)) {
    const auto give_child = [&](const std::string& name) -> Status {
      const os::Fd child(::openat(fd.get(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
      if (!child && errno == ENOENT) return {};
      struct stat of_child {};
      if (!child || ::fstat(child.get(), &of_child) != 0) return errno_error("fsGroup: open " + name, errno);
      if (S_ISDIR(of_child.st_mode) && of_child.st_dev != st.st_dev) return {};
      return give_tree(child, of_child, group, depth + 1);
    };
    TRY(os::for_each_name(self + "/.", give_child));
  }
  if (is_of_group(st, group)) return {};
  const bool changed = ::fchownat(fd.get(), "", static_cast<uid_t>(-1), group, AT_EMPTY_PATH) == 0 &&
                       (S_ISLNK(st.st_mode) || ::chmod(self.c_str(), (st.st_mode & 07777) | group_bits(st)) == 0);
  // What is immutable, or a file server's to decide, keeps no pod from starting.
  return changed || errno == EPERM || errno == EROFS ? Status() : errno_error("fsGroup", errno);
}

}  // namespace

Status give_to_group(const std::string& directory, gid_t group, std::string_view policy) {
  const os::Fd root(::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  struct stat st {};
  if (!root || ::fstat(root.get(), &st) != 0) return errno_error("open " + directory, errno);
  return policy == "OnRootMismatch" && is_of_group(st, group) ? Status() : give_tree(root, st, group, 0);
}

}  // namespace skerry::agent
