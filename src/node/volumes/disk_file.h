// Disk files: a file system in a sparse file, which takes of the node's disk what is in it and never more than its
// size.
//
// It is ext4. But Linux lets a mounted ext4 grow only for who has CAP_SYS_RESOURCE, which some containers and virtual
// machines withhold: there it is XFS where that can be made, and an ext4 grows the next time it is mounted.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "lib/os/fd.h"
#include "node/volumes/driver.h"

namespace skerry::agent {

// Why this machine can make none.
Status check_disk_files();
// The size of the file for a volume, on a disk of `disk_bytes`. Pure.
int64_t disk_file_size(int64_t volume_bytes, int64_t disk_bytes);

// Writes an empty file system into an existing file of that size, which must read as zeros.
Status format_disk_file(const std::string& file, int64_t bytes);
// Makes one that is empty and that everybody may write to, and mounts it on the use's directory. Until it is whole and
// on the disk, the file has another name. `fill`, if set, writes its first files.
Status make_disk_file(const std::string& file, int64_t bytes, const VolumeUse& use,
                      const std::function<Status()>& fill = {});
// Whether make_disk_file() was interrupted, which may have left the unfinished file mounted.
bool is_disk_file_unfinished(const std::string& file);
// Whether mount_disk_file() would run resize2fs, which is not safe against a power cut.
bool grows_offline(const std::string& file, int64_t bytes);
// Whoever mounts, checks or resizes a file that node backups may also mount holds this lock meanwhile. It waits a few
// seconds, and then fails with ServiceUnavailable.
Result<os::Fd> lock_disk_file(const std::string& file);
// `bytes`: the size it is going to have.
Status mount_disk_file(const std::string& file, int64_t bytes, const VolumeUse& use);
// While it is not mounted. kForced may delete damaged files, or move them to lost+found.
enum class Repair { kSafe, kForced };
Status repair_disk_file(const std::string& file, Repair repair);
// Why the file system on the use's directory has stopped working, or an empty string. It writes nothing.
std::string file_system_fault(const VolumeUse& use);
// The same for a directory of the host, whose file system may continue after errors.
std::string directory_fault(const std::string& directory, const VolumeUse& use);
inline constexpr const char* kReadOnlyFault = "its file system has become read-only";
// False if the file cannot be read.
bool is_disk_file_smaller(const std::string& file, int64_t bytes);
// While it is mounted. It never shrinks.
Status grow_disk_file(const std::string& file, int64_t bytes, const VolumeUse& use);
Status remove_disk_file(const std::string& file);

// `path` is the clean, absolute path of a local-path volume. Its data may have outlived its PersistentVolume.
inline std::string disk_file_of(const std::string& path) { return path + ".img"; }
bool has_disk_file(const std::string& path);  // Also if that cannot be examined, so that no new volume replaces it.

}  // namespace skerry::agent
