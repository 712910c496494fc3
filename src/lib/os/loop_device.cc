#include "lib/os/loop_device.h"

#include <fcntl.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <cerrno>

#include "lib/os/files.h"

namespace skerry::os {
namespace {

constexpr int kLoopTries = 100;  // others may take a free device first

Result<LoopDevice> free_loop_device() {
  const Fd control(::open("/dev/loop-control", O_RDWR | O_CLOEXEC));
  const int number = control ? ::ioctl(control.get(), LOOP_CTL_GET_FREE) : -1;
  if (number < 0) return errno_error("/dev/loop-control", errno);
  const std::string path = "/dev/loop" + std::to_string(number);
  Fd fd(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!fd) return errno_error("open " + path, errno);
  return LoopDevice{path, std::move(fd)};
}

}  // namespace

Status check_loop_devices() {
  auto device = free_loop_device();
  return device ? Status() : device.error();
}

Result<std::optional<LoopDevice>> find_loop_device(const std::string& file) {
  struct stat st {};
  if (::stat(file.c_str(), &st) != 0) return errno_error("stat " + file, errno);
  const std::vector<std::string> names = TRY(list_directory("/dev"));
  for (const std::string& name : names) {
    if (!name.starts_with("loop") || name.find_first_not_of("0123456789", 4) != std::string::npos) continue;
    const std::string path = "/dev/" + name;
    Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!fd && errno != ENXIO && errno != ENOENT) return errno_error("open " + path, errno);
    loop_info64 info{};
    if (fd && ::ioctl(fd.get(), LOOP_GET_STATUS64, &info) == 0 && info.lo_device == st.st_dev &&
        info.lo_inode == st.st_ino)
      return std::optional(LoopDevice{path, std::move(fd)});
  }
  return std::optional<LoopDevice>();
}

Result<LoopDevice> loop_device_for(const std::string& file) {
  if (auto found = TRY(find_loop_device(file))) return std::move(*found);
  const Fd backing(::open(file.c_str(), O_RDWR | O_CLOEXEC));
  if (!backing) return errno_error("open " + file, errno);
  loop_config config{};
  config.fd = static_cast<uint32_t>(backing.get());
  config.block_size = kLoopBlockBytes;
  config.info.lo_flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO;  // direct: no page is cached twice
  for (int tries = 1;; ++tries) {
    LoopDevice device = TRY(free_loop_device());
    if (::ioctl(device.fd.get(), LOOP_CONFIGURE, &config) == 0) return device;
    if (errno != EBUSY || tries == kLoopTries) return errno_error("a loop device for " + file, errno);
  }
}

Status refresh_size(const LoopDevice& device) {
  return ::ioctl(device.fd.get(), LOOP_SET_CAPACITY) == 0 ? Status() : errno_error("resize " + device.path, errno);
}

}  // namespace skerry::os
