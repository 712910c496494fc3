#include "node/volumes/mounting.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/os/mounts.h"
#include "lib/os/tools.h"
#include "node/common/files.h"
#include "node/volumes/formatting.h"

namespace skerry::agent {
namespace {

struct MountFlag {
  std::string_view on, off;
  unsigned long flag;
};
constexpr MountFlag kMountFlags[] = {{"ro", "rw", MS_RDONLY},
                                     {"nosuid", "suid", MS_NOSUID},
                                     {"nodev", "dev", MS_NODEV},
                                     {"noexec", "exec", MS_NOEXEC},
                                     {"sync", "async", MS_SYNCHRONOUS},
                                     {"noatime", "atime", MS_NOATIME},
                                     {"nodiratime", "diratime", MS_NODIRATIME},
                                     {"relatime", "norelatime", MS_RELATIME},
                                     {"strictatime", "nostrictatime", MS_STRICTATIME},
                                     {"lazytime", "nolazytime", MS_LAZYTIME},
                                     {"dirsync", "", MS_DIRSYNC},
                                     {"user", "", MS_NOEXEC | MS_NOSUID | MS_NODEV},
                                     {"users", "", MS_NOEXEC | MS_NOSUID | MS_NODEV}};

// mount(8) does not pass these to the kernel.
bool is_userspace_option(std::string_view option) {
  // These change what is mounted, so they must be refused.
  if (option.starts_with("X-mount.") && !option.starts_with("X-mount.mkdir")) return false;
  constexpr std::string_view kNames[] = {"defaults", "_netdev", "auto", "noauto", "nofail", "nouser", "nousers"};
  return std::ranges::contains(kNames, option) || option.starts_with("x-") || option.starts_with("X-") ||
         option.starts_with("comment=");
}

// The kernel's headers do not export these.
struct XfsGrowth {
  uint64_t blocks;
  uint32_t inode_percent;
};
constexpr unsigned long kGrowExt4 = _IOW('f', 16, uint64_t), kGrowXfs = _IOW('X', 110, XfsGrowth);

bool is_write_protected(const std::string& device) {
  const os::Fd fd(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
  int is_read_only = 0;
  return fd && ::ioctl(fd.get(), BLKROGET, &is_read_only) == 0 && is_read_only != 0;
}

}  // namespace

MountOptions parse_mount_options(const std::vector<std::string>& options) {
  MountOptions parsed;
  const std::string all = join(options, ",");
  for (std::string_view option : split(all, ',')) {
    if (option.empty() || is_userspace_option(option)) continue;
    const auto* known = std::ranges::find_if(kMountFlags, [&](auto& f) { return option == f.on || option == f.off; });
    if (known == std::end(kMountFlags)) parsed.data.append(parsed.data.empty() ? "" : ",").append(option);
    else if (option == known->on) parsed.flags |= known->flag;
    else parsed.flags &= ~known->flag;
  }
  return parsed;
}

Result<ReadyVolume> use_directory(const std::string& path, const VolumeUse& use) {
  const auto [flags, data] = parse_mount_options(use.mount_options);
  if (data.contains("X-mount.")) return Error(Reason::kInvalid, "the X-mount options are not supported: " + data);
  if (flags == 0) return ReadyVolume{path, true};
  if (!is_mount_point(use.directory))
    TRY(os::bind_mount(path, use.directory, /*recursive=*/false, os::BindPropagation::kBothWays));
  TRY(os::mount_at(path, use.directory, "", MS_REMOUNT | MS_BIND | flags, ""));
  return ReadyVolume{use.directory, true};
}

Result<ReadyVolume> use_device(const std::string& device, const VolumeUse& use, NodeState& state) {
  if (use.block) return ReadyVolume{device, false};
  if (TRY(os::has_mount_at(use.directory))) {
    record_device(use, state);
    return ReadyVolume{use.directory, true};
  }
  const std::string asked = json::str(use.source, "fsType");
  if (!asked.empty() && !is_dns_label(asked))
    return Error(Reason::kInvalid, in_quotes(asked) + " is not a valid fsType");
  MountOptions options = parse_mount_options(use.mount_options);
  // Other pods may want to write, unless the volume is one that other nodes read at the same time.
  if (json::boolean(use.source, "readOnly") || is_write_protected(device) ||
      (use.read_only &&
       std::ranges::count(json::strings(json::find(use.volume, {"spec", "accessModes"})), "ReadOnlyMany") > 0))
    options.flags |= MS_RDONLY;
  const bool writes = !use.read_only && (options.flags & MS_RDONLY) == 0;
  std::string type = TRY(content_of_device(device, use));
  if (type.empty()) {
    if (!writes) return Error(Reason::kInvalid, "cannot mount unformatted disk " + device + " in read-only mode");
    type = asked.empty() ? "ext4" : asked;
    TRY(format_device(device, type, use, state));
  } else if (!asked.empty() && asked != type && !(asked == "ext4" && type.starts_with("ext"))) {
    return Error(Reason::kInvalid,
                 "failed to mount the volume as " + in_quotes(asked) + ", it already contains " + type);
  } else if (writes && type.starts_with("ext")) {
    TRY(check_ext(device, false));
  }
  TRY(os::mount_at(device, use.directory, type, options.flags, options.data));
  record_device(use, state);
  return ReadyVolume{use.directory, true};
}

Status fill_device(const std::string& device, const VolumeUse& use, int64_t bytes) {
  const os::Fd fd(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
  const int64_t size = fd ? ::lseek(fd.get(), 0, SEEK_END) : -1;
  if (size < 0) return errno_error("the size of " + device, errno);
  if (size < bytes) return Error(Reason::kInvalid, device + " has only " + std::to_string(size) + " bytes");
  return use.block ? Status() : grow_file_system(use.directory, size);
}

Status grow_file_system(const std::string& directory, int64_t bytes) {
  if (!is_mount_point(directory)) return internal_error("nothing is mounted on " + directory);
  const os::Fd fd(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  struct statfs fs {};
  if (!fd || ::fstatfs(fd.get(), &fs) != 0) return errno_error("open " + directory, errno);
  XfsGrowth to{.blocks = static_cast<uint64_t>(bytes / fs.f_bsize), .inode_percent = 25};
  const int failed =
      fs.f_type == XFS_SUPER_MAGIC ? ::ioctl(fd.get(), kGrowXfs, &to) : ::ioctl(fd.get(), kGrowExt4, &to.blocks);
  return failed == 0 ? Status() : errno_error("growing the file system", errno);
}

Status check_ext(const std::string& device, bool whole) {
  constexpr int kErrorsLeft = 4;
  if (!os::has_tool("e2fsck")) return {};
  const os::CommandResult checked = TRY(os::ask_tool({"e2fsck", whole ? "-fp" : "-p", device}, kDiskToolPatience));
  return (checked.exit_code & kErrorsLeft) == 0 ? Status() : os::tool_error("e2fsck", checked);
}

}  // namespace skerry::agent
