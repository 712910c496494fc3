#include "node/volumes/disk_file.h"

#include <endian.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "lib/base/log.h"
#include "lib/base/thread.h"
#include "lib/os/if_present.h"
#include "lib/os/loop_device.h"
#include "lib/os/mounts.h"
#include "lib/os/tools.h"
#include "node/common/files.h"
#include "node/volumes/mounting.h"

namespace skerry::agent {
namespace {

constexpr int64_t kDiskMiB = 1 << 20;
constexpr int64_t kLeastExt4 = 16 * kDiskMiB, kLeastXfs = 300 * kDiskMiB;
// ext4 leaves out a last group of blocks that has no room for its own tables.
constexpr int64_t kExt4Group = 128 * kDiskMiB, kLeastExt4Group = 8 * kDiskMiB;
// Groups that are added later get as many inodes as the first, so a small file system has small groups.
constexpr int64_t kSmallExt4Group = 8 * kDiskMiB;
constexpr int64_t kMostExt4Inodes = int64_t{1} << 31;

std::string unfinished_disk(const std::string& file) { return file + ".new"; }

bool mounted_ext4_grows() { return ::prctl(PR_CAPBSET_READ, CAP_SYS_RESOURCE) == 1; }

struct DiskHead {
  bool xfs = false, ext4 = false;  // Neither, if the superblock is lost.
  int64_t file_system_bytes = 0;
  bool ext4_damaged = false;
  bool has_idle_orphan_file = false;  // It has the feature, and was unmounted cleanly.
};

Result<DiskHead> read_disk_head(const std::string& file) {
  // In words of 32 bits; ext4's superblock begins at byte 1024.
  constexpr size_t kBlocks = 257, kMagicAndState = 270, kCompatible = 279, kIncompatible = 280,
                   kReadOnlyCompatible = 281;
  constexpr uint32_t kXfsMagic = 0x58465342, kExt4Magic = 0xef53, kHasErrors = 2 << 16;
  constexpr uint32_t kOrphanFile = 0x1000, kNeedsRecovery = 0x4, kOrphansPresent = 0x10000;
  uint32_t words[512];
  const os::Fd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd || ::read(fd.get(), words, sizeof words) != sizeof words) return internal_error(file + " cannot be read");
  if (be32toh(words[0]) == kXfsMagic)  // The block size and the 64-bit count of blocks follow the magic number.
    return DiskHead{.xfs = true,
                    .file_system_bytes = (int64_t{be32toh(words[2])} << 32 | be32toh(words[3])) * be32toh(words[1])};
  if ((le32toh(words[kMagicAndState]) & 0xffff) != kExt4Magic) return DiskHead{};
  return DiskHead{.ext4 = true,
                  .file_system_bytes = int64_t{le32toh(words[kBlocks])} * os::kLoopBlockBytes,
                  .ext4_damaged = (le32toh(words[kMagicAndState]) & kHasErrors) != 0,
                  .has_idle_orphan_file = (le32toh(words[kCompatible]) & kOrphanFile) != 0 &&
                                          (le32toh(words[kIncompatible]) & kNeedsRecovery) == 0 &&
                                          (le32toh(words[kReadOnlyCompatible]) & kOrphansPresent) == 0};
}

// Its size afterwards, which is on the disk before a file system counts on it.
Result<int64_t> lengthen_disk(const std::string& file, int64_t bytes) {
  const os::Fd fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  struct stat st {};
  if (!fd || ::fstat(fd.get(), &st) != 0) return errno_error("open " + file, errno);
  if (st.st_size >= bytes) return int64_t{st.st_size};
  if (::ftruncate(fd.get(), bytes) != 0 || ::fsync(fd.get()) != 0) return errno_error("lengthen " + file, errno);
  return bytes;
}

// The defaults of mkfs follow the host's distribution, but a volume may move to any node. Linux 5.10 has all of these.
constexpr const char* kExt4Features =
    "none,has_journal,ext_attr,dir_index,filetype,meta_bg,extent,64bit,flex_bg,sparse_super,large_file,huge_file,"
    "dir_nlink,extra_isize,metadata_csum";

// mkfs.xfs cannot start from an empty set of features, and rejects those that it does not know.
Status format_xfs(const std::string& file) {
  constexpr std::pair<const char*, const char*> kNewerFeatures[] = {{"-m", "inobtcount="}, {"-m", "rmapbt="},
                                                                    {"-m", "metadir="},    {"-i", "nrext64="},
                                                                    {"-i", "exchange="},   {"-n", "parent="}};
  const os::CommandResult usage = TRY(os::ask_tool({"mkfs.xfs"}));
  std::vector<std::string> command{"mkfs.xfs", "-q",       "-s", "size=" + std::to_string(os::kLoopBlockBytes),
                                   "-i",       "maxpct=25"};
  for (const auto& [section, feature] : kNewerFeatures)
    if (usage.output.find(feature) != std::string::npos)
      command.insert(command.end(), {section, std::string(feature) + "0"});
  command.push_back(file);
  return os::run_tool(command);
}

// Earlier releases let mkfs choose this feature, with which Linux before 5.15 cannot mount a volume after a failover.
// tune2fs frees one inode without user data and writes the superblock last, so the next mount repeats an interrupted
// run. Before e2fsprogs 1.47, it fails without a change.
void remove_orphan_file(const std::string& file) {
  if (const Status removed = os::run_tool({"tune2fs", "-O", "^orphan_file", file}); !removed)
    LOG_WARN("volumes", "cannot remove the feature orphan_file from " << file << ": " << removed.error().message);
}

// A file about the ext4 that has the directory, below /sys or /proc. Empty for other file systems.
std::string ext4_property(const std::string& directory, const std::string& root, const char* name) {
  struct stat st {};
  if (::stat(directory.c_str(), &st) != 0) return "";
  std::error_code ignored;
  const auto device = std::filesystem::read_symlink(
      "/sys/dev/block/" + std::to_string(major(st.st_dev)) + ":" + std::to_string(minor(st.st_dev)), ignored);
  return read_file(root + "/fs/ext4/" + device.filename().string() + "/" + name).value_or(std::string());
}

}  // namespace

Status format_disk_file(const std::string& file, int64_t bytes) {
  const std::string block = std::to_string(os::kLoopBlockBytes);
  if (!mounted_ext4_grows() && bytes >= kLeastXfs && os::has_tool("mkfs.xfs") &&
      read_file("/proc/filesystems").value_or(std::string()).find("\txfs\n") != std::string::npos)
    return format_xfs(file);
  const int64_t group = bytes < kExt4Group ? kSmallExt4Group : kExt4Group;
  const int64_t blocks_per_group = group / os::kLoopBlockBytes;
  // The inode table takes a sixteenth of this many blocks, which leaves fewer data blocks than there are inodes. With
  // meta_bg, no blocks are reserved for growth, and the table just fits into the smallest last group.
  const int64_t inodes = std::min((bytes + group - 1) / group * (blocks_per_group / 32 * 31), kMostExt4Inodes);
  // Nothing is zeroed: holes read as zeros.
  return os::run_tool({"mkfs.ext4", "-qF", "-m0", "-b", block, "-I256", "-g", std::to_string(blocks_per_group), "-N",
                       std::to_string(inodes), "-O", kExt4Features, "-E",
                       "lazy_itable_init=1,lazy_journal_init=1,nodiscard", file});
}

Status check_disk_files() {
  if (!os::has_tool("mkfs.ext4")) return Error(Reason::kNotFound, "no program mkfs.ext4 (e2fsprogs)");
  return os::check_loop_devices();
}

int64_t disk_file_size(int64_t volume_bytes, int64_t disk_bytes) {
  const int64_t bytes = (std::max(std::min(volume_bytes, disk_bytes), kLeastExt4) + kDiskMiB - 1) / kDiskMiB * kDiskMiB;
  const int64_t last = bytes % kExt4Group;
  return last == 0 ? bytes : bytes - last + std::max(last, kLeastExt4Group);
}

bool is_disk_file_unfinished(const std::string& file) { return !exists(file) && exists(unfinished_disk(file)); }

Status make_disk_file(const std::string& file, int64_t bytes, const VolumeUse& use,
                      const std::function<Status()>& fill) {
  const std::string fresh = unfinished_disk(file);
  TRY(unmount(use.directory));
  TRY(os::remove_file(fresh));
  TRY(lengthen_disk(fresh, bytes));
  TRY(format_disk_file(fresh, bytes));
  TRY(mount_disk_file(fresh, 0, use));
  if (::chmod(use.directory.c_str(), 0777) != 0) return errno_error("chmod " + use.directory, errno);
  if (Status filled = fill ? fill() : Status(); !filled) {
    TRY(unmount(use.directory));
    TRY(os::remove_file(fresh));
    return filled;
  }
  TRY(os::sync_directory(use.directory));
  TRY(os::rename_file(fresh, file));
  return os::sync_directory(file.substr(0, file.rfind('/') + 1));
}

bool grows_offline(const std::string& file, int64_t bytes) {
  if (mounted_ext4_grows()) return false;
  const Result<DiskHead> head = read_disk_head(file);
  return head && head->ext4 && head->file_system_bytes < bytes && os::has_tool("resize2fs");
}

Status mount_disk_file(const std::string& file, int64_t bytes, const VolumeUse& use) {
  if (TRY(os::has_mount_at(use.directory))) return {};
  const DiskHead head = TRY(read_disk_head(file));
  if (use.kind == kSynchronousKind && head.has_idle_orphan_file && !head.ext4_damaged &&
      !TRY(os::find_loop_device(file)))
    remove_orphan_file(file);
  const bool grows_now = grows_offline(file, bytes);
  if ((grows_now || head.ext4_damaged) && !TRY(os::find_loop_device(file))) {
    TRY(check_ext(file, true));
    if (grows_now) {
      TRY(lengthen_disk(file, bytes));
      TRY(os::run_tool({"resize2fs", file}, std::chrono::hours(1)));
    }
  }
  // With discard, what is deleted in it is free on the node's disk.
  std::vector<std::string> words{"nodev,noatime,discard", head.xfs ? "nouuid" : "noinit_itable,errors=remount-ro"};
  words.insert(words.end(), use.mount_options.begin(), use.mount_options.end());
  const MountOptions options = parse_mount_options(words);
  const os::LoopDevice device = TRY(os::loop_device_for(file));
  TRY(os::mount_at(device.path, use.directory, head.xfs ? "xfs" : "ext4", options.flags, options.data));
  ::rmdir((use.directory + "/lost+found").c_str());  // if it is empty: databases refuse to begin beside it
  return {};
}

Status repair_disk_file(const std::string& file, Repair repair) {
  constexpr int kErrorsLeft = 4, kOperationalError = 8;
  constexpr std::chrono::hours kRepairTimeout{1};
  if (TRY(os::find_loop_device(file))) return Error(Reason::kConflict, "its file system is still in use");
  const DiskHead head = TRY(read_disk_head(file));
  const auto repair_xfs = [&] { return os::run_tool({"xfs_repair", "-fL", file}, kRepairTimeout); };
  // xfs_repair has no safe mode. Mounting replays the log.
  if (head.xfs) return repair == Repair::kSafe ? Status() : repair_xfs();
  const auto checked = TRY(os::ask_tool({"e2fsck", repair == Repair::kSafe ? "-fp" : "-fy", file}, kRepairTimeout));
  // Each tool looks for a backup of its own superblock, and changes nothing if there is none.
  if (!head.ext4 && repair != Repair::kSafe && checked.exit_code == kOperationalError && os::has_tool("xfs_repair"))
    return repair_xfs();
  return checked.exit_code >= 0 && checked.exit_code < kErrorsLeft ? Status() : os::tool_error("e2fsck", checked);
}

Result<os::Fd> lock_disk_file(const std::string& file) {
  constexpr milliseconds kLockTimeout{3000}, kLockPoll{20};
  os::Fd lock(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!lock) return errno_error("open " + file, errno);
  for (milliseconds waited{0}; ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
       waited += kLockPoll) {
    if (waited >= kLockTimeout)
      return Error(Reason::kServiceUnavailable, "its file system is being checked or resized");
    sleep_for(kLockPoll);
  }
  return lock;
}

std::string file_system_fault(const VolumeUse& use) {
  const std::string errors = ext4_property(use.directory, "/sys", "errors_count");
  return errors.empty() || errors.starts_with('0') ? directory_fault(use.directory, use) : "its file system has errors";
}

std::string directory_fault(const std::string& directory, const VolumeUse& use) {
  const char* root = directory.c_str();
  struct stat st {};
  struct statvfs mounted {};
  if (::stat(root, &st) != 0 || ::statvfs(root, &mounted) != 0 ||
      (::getxattr(root, "trusted.skerry.probe", nullptr, 0) < 0 && errno == EIO))
    return errno == EIO ? "its file system has shut down" : "";
  if ((parse_mount_options(use.mount_options).flags & MS_RDONLY) != 0) return "";
  // Recent kernels refuse writes after an error without marking the mount as read-only.
  const bool is_read_only = (mounted.f_flag & ST_RDONLY) != 0 ||
                            ext4_property(directory, "/proc", "options").find("emergency_ro") != std::string::npos;
  return is_read_only ? kReadOnlyFault : "";
}

// A growth that was interrupted leaves a file that is longer than its file system.
bool is_disk_file_smaller(const std::string& file, int64_t bytes) {
  const DiskHead head = read_disk_head(file).value_or(DiskHead{});
  return (head.ext4 || head.xfs) && head.file_system_bytes < bytes;
}

Status grow_disk_file(const std::string& file, int64_t bytes, const VolumeUse& use) {
  const DiskHead head = TRY(read_disk_head(file));
  if (head.file_system_bytes >= bytes) return {};
  if (!head.xfs && !mounted_ext4_grows())
    return Error(Reason::kForbidden,
                 "without CAP_SYS_RESOURCE this node cannot grow ext4 while it is in use: scale its workload to zero "
                 "and up again, and resize2fs does it when the next pod starts");
  const int64_t size = TRY(lengthen_disk(file, bytes));
  const os::LoopDevice device = TRY(os::loop_device_for(file));
  TRY(os::refresh_size(device));
  return grow_file_system(use.directory, size);
}

bool has_disk_file(const std::string& path) {
  return path.substr(path.rfind('/')).starts_with("/pvc-") && os::is_present(disk_file_of(path)).value_or(true);
}

Status remove_disk_file(const std::string& file) {
  TRY(os::remove_file(unfinished_disk(file)));
  return os::remove_file(file);
}

}  // namespace skerry::agent
