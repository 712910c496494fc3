// A disk that loses its power: an ext4 file system in a file in memory. A cut is the ioctl that shuts a file system
// down without flushing its journal: what no fsync had made durable (data, new names, renames) is gone after the next
// mount.
#pragma once

#include <fcntl.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string>
#include <thread>

#include "lib/os/loop_device.h"
#include "lib/os/mounts.h"

namespace skerry::powercut {

[[noreturn]] inline void stop(const std::string& what) {
  std::fprintf(stderr, "powercut: %s: %s\n", what.c_str(), std::strerror(errno));
  std::exit(2);
}
// Skips the program unless the machine can make a Disk.
inline void require_disks() {
  if (geteuid() == 0 && ::access("/dev/loop-control", W_OK) == 0) return;
  std::printf("skipped: power cuts need root and loop devices\n");
  std::exit(77);
}

// ext4 in a file in memory, on a loop device that goes away after its last close.
class Disk {
 public:
  Disk() {
    image_ = "/dev/shm/skerry-powercut." + std::to_string(getpid());
    folder_ = "/run/skerry-powercut." + std::to_string(getpid());
    const std::string make =
        "truncate -s 256M " + image_ + " && mkfs.ext4 -q -F -b 4096 -J size=4 -N 4096 " + image_ + " >/dev/null 2>&1";
    const bool made = std::system(make.c_str()) == 0;
    auto device = made ? os::loop_device_for(image_) : Error();
    ::unlink(image_.c_str());  // the loop device has it
    if (!device) stop("cannot make an ext4 file system on a loop device");
    device_ = std::move(*device);
    std::filesystem::create_directories(folder_);
    // In a mount namespace of its own: a container that somebody starts now would else take a copy along, and what is
    // still mounted somewhere comes back as it was cut off.
    if (unshare(CLONE_NEWNS) != 0 || ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
      stop("a mount namespace");
    mount();
  }
  ~Disk() {
    umount2(folder_.c_str(), MNT_DETACH);
    ::rmdir(folder_.c_str());
  }
  // Without these options ext4 itself flushes renamed files, and everything every five seconds, which hides missing
  // fsyncs.
  void mount() {
    if (::mount(device_.path.c_str(), folder_.c_str(), "ext4", MS_NOATIME, "noauto_da_alloc,commit=600") != 0)
      stop("mount");
  }
  void cut() {
    int folder = ::open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    uint32_t without_flushing_the_journal = 2;
    if (folder < 0 || ioctl(folder, _IOR('X', 125, uint32_t), &without_flushing_the_journal) != 0)
      stop("shutdown of the file system");
    ::close(folder);
  }
  void come_back() {
    (void)os::unmount_below(path("mounts"));
    while (umount(folder_.c_str()) != 0) {
      if (errno != EBUSY) stop("umount");
      std::this_thread::sleep_for(std::chrono::microseconds(200));
    }
    mount();
  }
  std::string path(const std::string& name) const { return folder_ + "/" + name; }

 private:
  std::string image_, folder_;
  os::LoopDevice device_;
};

}  // namespace skerry::powercut
