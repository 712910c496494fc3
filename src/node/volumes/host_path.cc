#include "node/volumes/host_path.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/strings.h"
#include "node/common/files.h"
#include "node/volumes/disk_file.h"

namespace skerry::agent {
namespace {

struct HostPathType {
  std::string_view name;
  mode_t format;
  const char* description;
};
constexpr HostPathType kHostPathTypes[] = {
    {"DirectoryOrCreate", S_IFDIR, "a directory"}, {"Directory", S_IFDIR, "a directory"},
    {"FileOrCreate", S_IFREG, "a file"},           {"File", S_IFREG, "a file"},
    {"Socket", S_IFSOCK, "a socket file"},         {"CharDevice", S_IFCHR, "a character device"},
    {"BlockDevice", S_IFBLK, "a block device"}};

// As the kubelet does, it follows a symbolic link, and replaces nothing.
Status create_host_file(const std::string& path) {
  constexpr mode_t kMode = 0644;
  const os::Fd file(::open(path.c_str(), O_RDONLY | O_CREAT | O_NONBLOCK | O_CLOEXEC, kMode));
  if (!file) return errno_error("create " + path, errno);
  if (struct stat st{}; ::fstat(file.get(), &st) == 0 && S_ISREG(st.st_mode) && st.st_size == 0)
    (void)::fchmod(file.get(), kMode);  // The umask may be stricter.
  return {};
}

}  // namespace

Status check_host_path(const HostPath& source) {
  // The pod would get a new, empty directory beside the data.
  if (const std::string path = clean_path("/" + source.path); has_disk_file(path) && ::access(path.c_str(), F_OK) != 0)
    return Error(Reason::kInvalid, "the data of " + path + " is in " + disk_file_of(path) +
                                       ", which a hostPath volume does not mount. Create a PersistentVolume of the "
                                       "type local with that path, without .img");
  if (source.type.empty()) return {};
  const auto* type = std::ranges::find(kHostPathTypes, source.type, &HostPathType::name);
  if (type == std::end(kHostPathTypes)) return Error(Reason::kInvalid, source.type + " is an invalid volume type");
  struct stat st {};
  if (::stat(source.path.c_str(), &st) != 0 && source.type.ends_with("OrCreate")) {
    if (errno != ENOENT) return errno_error("examine " + source.path, errno);
    return type->format == S_IFDIR ? make_directories(source.path, 0755) : create_host_file(source.path);
  }
  if ((st.st_mode & S_IFMT) == type->format) return {};
  return Error(Reason::kInvalid, "hostPath type check failed: " + source.path + " is not " + type->description);
}

bool is_device_path(const std::string& path) {
  const std::string clean = clean_path(path);
  for (const char* of_programs : {"/dev/shm/", "/dev/mqueue/", "/dev/hugepages", "/dev/log/"})
    if ((clean + "/").starts_with(of_programs)) return false;
  struct stat st {};
  return clean.starts_with("/dev/") || (::stat(path.c_str(), &st) == 0 && (S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode)));
}

bool is_udev_directory(const std::string& path) {
  const std::string directory = clean_path(path) + "/";
  for (const std::string name : {"bus", "disk", "dri", "input", "serial", "snd", "v4l"})
    if (directory.starts_with("/dev/" + name + "/")) return true;
  return directory == "/dev/";
}

std::string device_identity(const std::string& path) {
  struct stat st {};
  if (::stat(path.c_str(), &st) != 0) return "";
  if (S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode)) return "device " + std::to_string(st.st_rdev);
  return "inode " + std::to_string(st.st_ino);  // The bind mount keeps the number from being used again.
}

}  // namespace skerry::agent
