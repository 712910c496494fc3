#include "node/vm/disk_files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <functional>

#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::vm {
namespace {

constexpr const char* kStandardDiskName = "disk.img";
constexpr const char* kRawDiskName = "disk.raw";
constexpr const char* kUnfinishedDiskName = ".disk.img.new";
constexpr const char* kDiskInUse =
    "another machine or an import is using it. A Deployment needs one replica and the strategy Recreate";
constexpr size_t kCopyBufferSize = 256 << 10;
// Without this, a cgroup v1 can run out of memory before the copy's dirty pages are written.
constexpr off_t kBytesBetweenSyncs = 32 << 20;

bool has_disk_extension(std::string_view name) {
  const std::string lower = to_lower(name);
  return lower.ends_with(".img") || lower.ends_with(".raw") || lower.ends_with(".qcow2") || lower.ends_with(".iso");
}

// Returns the path of the disk file, or an empty string if the directory is empty.
Result<std::string> find_disk_file(const std::string& directory, bool read_only) {
  std::vector<std::string> names = TRY(os::list_directory(directory));
  std::erase_if(names, [](const std::string& name) { return name.starts_with('.') || name == "lost+found"; });
  if (names.empty()) return std::string();
  if (std::ranges::count(names, kStandardDiskName) > 0) return directory + "/" + kStandardDiskName;
  // This is the layout of a containerDisk.
  if (struct stat st{}; read_only && lstat((directory + "/disk").c_str(), &st) == 0 && S_ISDIR(st.st_mode))
    return find_disk_file(directory + "/disk", read_only);
  // A guest could destroy a stray file in a writable volume.
  if (read_only && names.size() == 1) return directory + "/" + names[0];
  std::erase_if(names, [](const std::string& name) { return !has_disk_extension(name); });
  if (names.size() == 1) return directory + "/" + names[0];
  if (names.empty())
    return Error(Reason::kInvalid, "it is not empty, but has no file named *.img, *.raw, *.qcow2 or *.iso");
  return Error(Reason::kInvalid, "it has several disk files. Name one of them disk.img, or choose one with subPath");
}

// A guest can write anything to the start of a raw data disk, so what is known to be raw is not probed.
Result<DiskImage> identify_disk_file(int fd, bool is_known_raw) {
  if (!is_known_raw) return identify_disk(fd);
  const off_t size = lseek(fd, 0, SEEK_END);
  if (size <= 0) return Error(Reason::kInvalid, "the disk has no size");
  return DiskImage{DiskFormat::kRaw, static_cast<uint64_t>(size)};
}

// `name` is relative to the volume, and empty if the volume is the file or device.
Result<OpenDisk> open_disk_file(const DiskVolume& volume, const std::string& name, bool read_only) {
  const std::string path = volume.path + name;
  struct stat st {};
  if (lstat(path.c_str(), &st) != 0) return errno_error("open " + path, errno);
  if (S_ISLNK(st.st_mode)) return Error(Reason::kInvalid, path + " is a symbolic link, which is not allowed");
  const auto is_disk = [&] { return S_ISREG(st.st_mode) || (S_ISBLK(st.st_mode) && name.empty()); };
  if (!is_disk()) return Error(Reason::kInvalid, path + " is not a regular file");
  // Each container has its own node for a device, so QEMU's locks do not keep a second machine out.
  const int exclusive = S_ISBLK(st.st_mode) && !read_only ? O_EXCL : 0;
  // Another container may replace the file meanwhile, so it is opened within the volume and checked again.
  const int flags = (read_only ? O_RDONLY : O_RDWR) | exclusive | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
  Result<os::Fd> opened = name.empty() ? os::Fd(open(path.c_str(), flags)) : os::open_in_root(volume.path, name, flags);
  if (!opened) return opened.error();
  if (!*opened && errno == EBUSY)
    return Error(Reason::kConflict, std::string("the device is mounted, or ") + kDiskInUse);
  if (!*opened) return errno_error("open " + path, errno);
  OpenDisk disk;
  disk.fd = std::move(*opened);
  if (fstat(disk.fd.get(), &st) != 0 || !is_disk()) return Error(Reason::kInvalid, path + " is not a regular file");
  fcntl(disk.fd.get(), F_SETFL, 0);

  const bool is_device = S_ISBLK(st.st_mode);
  const DiskImage image = TRY(identify_disk_file(disk.fd.get(), !read_only && (is_device || name.ends_with(".raw"))));
  if (image.format == DiskFormat::kIso && !read_only) return open_disk_file(volume, name, /*read_only=*/true);
  // With O_DIRECT, QEMU can refuse a raw file that ends within a page.
  const bool is_aligned = is_device || image.format != DiskFormat::kRaw || st.st_size % sysconf(_SC_PAGESIZE) == 0;
  // The guest has its own cache. Read-only images stay in the node's, where several machines share them.
  disk.file = {disk.fd.get(), image.format, is_device, read_only,
               !read_only && is_aligned && fcntl(disk.fd.get(), F_SETFL, O_DIRECT) == 0};
  disk.virtual_size = image.virtual_size;
  return disk;
}

Status create_disk(const DiskVolume& volume, const char* name, const std::function<Status(int fd)>& fill) {
  if (os::exists(volume.path + "/" + kImportDraftName))
    return Error(Reason::kInvalid, "an import into it has not finished. Run skerry vm import again");
  const std::string unfinished = volume.path + "/" + kUnfinishedDiskName, path = volume.path + "/" + name;
  const os::Fd file(open(unfinished.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0666));
  if (!file) return errno_error("create " + path, errno);
  if (flock(file.get(), LOCK_EX | LOCK_NB) != 0 || os::exists(path))
    return Error(Reason::kConflict, "another machine is creating " + path);
  (void)fchmod(file.get(), 0666);  // The next pod may have another user.
  Status written = ftruncate(file.get(), 0) == 0 ? fill(file.get()) : errno_error("create " + path, errno);
  if (written && fsync(file.get()) != 0) written = errno_error("write " + path, errno);
  if (written) written = os::rename_file(unfinished, path);
  if (written) return os::sync_directory(volume.path);
  (void)os::remove_file(unfinished);
  return written;
}

Status copy_without_zeros(int from, int to) {
  std::string buffer(kCopyBufferSize, '\0');
  off_t offset = 0, unsynced = 0;
  for (ssize_t size; (size = pread(from, buffer.data(), buffer.size(), offset)) != 0; offset += size) {
    if (size < 0) return errno_error("read the image's disk", errno);
    const std::string_view bytes(buffer.data(), size);
    if (bytes.find_first_not_of('\0') == std::string_view::npos) continue;
    if (lseek(to, offset, SEEK_SET) < 0) return errno_error("write the disk", errno);
    TRY(os::write_all(to, bytes));
    unsynced += size;
    if (unsynced < kBytesBetweenSyncs) continue;
    if (fdatasync(to) != 0) return errno_error("write the disk", errno);
    unsynced = 0;
  }
  return ftruncate(to, offset) == 0 ? Status() : errno_error("write the disk", errno);
}

}  // namespace

Result<std::optional<OpenDisk>> open_disk(const DiskVolume& volume) {
  std::string path = volume.path;
  if (os::is_directory(path)) path = TRY(find_disk_file(path, volume.read_only));
  if (path.empty()) return std::optional<OpenDisk>();
  auto disk = open_disk_file(volume, path.substr(volume.path.size()), volume.read_only);
  if (!disk) return disk.error();
  return std::optional<OpenDisk>(std::move(*disk));
}

Result<os::Fd> lock_volume(const DiskVolume& volume) {
  os::Fd directory(open(volume.path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory || flock(directory.get(), LOCK_EX | LOCK_NB) == 0) return directory;
  if (errno != EWOULDBLOCK) return os::Fd();
  return Error(Reason::kConflict, kDiskInUse);
}

uint64_t disk_size_for(const DiskVolume& volume, int disk) {
  constexpr uint64_t kSizeUnit = 1 << 20;
  struct statvfs fs {};
  uint64_t space = volume.capacity;
  struct stat st {};
  const uint64_t allocated = disk >= 0 && fstat(disk, &st) == 0 ? static_cast<uint64_t>(st.st_blocks) * S_BLKSIZE : 0;
  if (statvfs(volume.path.c_str(), &fs) == 0)
    space = std::min<uint64_t>(space, uint64_t{fs.f_bavail} * fs.f_frsize + allocated);
  // The rest is for the metadata of the file system and of qcow2.
  return (space - space / 20) / kSizeUnit * kSizeUnit;
}

Status copy_disk_into(const DiskVolume& volume, const OpenDisk& source) {
  // A sparse image would fit at first, and the guest's writes would fail later.
  if (volume.capacity > 0 && source.virtual_size > volume.capacity)
    return Error(Reason::kInvalid, "the image's disk has " + std::to_string(((source.virtual_size - 1) >> 20) + 1) +
                                       " MiB, but the volume has only " + std::to_string(volume.capacity >> 20) +
                                       " MiB");
  const char* name = source.file.format == DiskFormat::kRaw ? kRawDiskName : kStandardDiskName;
  return create_disk(volume, name, [&](int fd) { return copy_without_zeros(source.fd.get(), fd); });
}

Status create_blank_disk(const DiskVolume& volume) {
  const uint64_t size = disk_size_for(volume);
  if (size == 0)
    return Error(Reason::kInvalid,
                 "it is empty. Only a writable claim, or an emptyDir with a sizeLimit, gets a blank disk");
  return create_disk(volume, kRawDiskName, [&](int fd) {
    return ftruncate(fd, static_cast<off_t>(size)) == 0 ? Status() : errno_error("create a blank disk", errno);
  });
}

Result<os::Fd> create_overlay(const std::string& path, uint64_t virtual_size) {
  os::Fd file(open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return errno_error("create " + path, errno);
  uint64_t file_size = 0;
  TRY(os::write_all(file.get(), empty_qcow2(virtual_size, file_size)));
  if (ftruncate(file.get(), static_cast<off_t>(file_size)) != 0) return errno_error("write " + path, errno);
  return file;
}

}  // namespace skerry::vm
