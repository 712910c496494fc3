#include "node/common/disk_use.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>

#include "lib/os/fd.h"
#include "node/common/files.h"

namespace skerry::agent {
namespace {

// One directory is open at a time, and the way back is "..": no depth hides anything or uses up descriptors.
class TreeWalk {
 public:
  DiskUse run(const std::string& directory) {
    struct stat st;
    here_ = open_below(AT_FDCWD, directory.c_str(), st);
    if (!here_) return {};
    device_ = st.st_dev;
    count(st);
    way_.push_back({st.st_ino, 0});
    while (go_down() || go_up()) {
    }
    return use_;
  }

 private:
  struct Level {
    ino_t inode;
    off64_t next_entry;
  };
  static constexpr size_t kDeepest = 100'000;
  static constexpr time_t kFreshSeconds = 300;

  static os::Fd open_below(int parent, const char* name, struct stat& st) {
    os::Fd fd(::openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (fd && ::fstat(fd.get(), &st) != 0) fd.reset();
    return fd;
  }

  void count(const struct stat& st) {
    const int64_t names = S_ISDIR(st.st_mode) ? 1 : std::max<int64_t>(1, static_cast<int64_t>(st.st_nlink));
    const int64_t bytes = static_cast<int64_t>(st.st_blocks) * 512 / names;
    const bool fresh = std::abs(now_ - st.st_ctime) < kFreshSeconds;  // a pod cannot set that time
    use_ = use_ + DiskUse{bytes, 1, fresh ? bytes : 0, fresh};
  }

  // Counts entries up to the next directory, and enters that. False at the end of this one.
  bool go_down() {
    alignas(dirent64) char buffer[4096];
    for (ssize_t size; (size = ::getdents64(here_.get(), buffer, sizeof buffer)) > 0;)
      for (ssize_t at = 0; at < size;) {
        const auto* entry = reinterpret_cast<const dirent64*>(buffer + at);
        at += entry->d_reclen;
        const std::string_view name = entry->d_name;
        struct stat st;
        if (name == "." || name == ".." || ::fstatat(here_.get(), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
          continue;
        count(st);
        if (!S_ISDIR(st.st_mode) || way_.size() == kDeepest) continue;
        os::Fd inner = open_below(here_.get(), entry->d_name, st);
        if (!inner || st.st_dev != device_) continue;
        way_.back().next_entry = entry->d_off;
        way_.push_back({st.st_ino, 0});
        here_ = std::move(inner);
        return true;
      }
    return false;
  }

  // False at the top, and where a directory was moved meanwhile: the way back might lead out of the tree.
  bool go_up() {
    way_.pop_back();
    if (way_.empty()) return false;
    struct stat st;
    here_ = open_below(here_.get(), "..", st);
    return here_ && st.st_ino == way_.back().inode && ::lseek64(here_.get(), way_.back().next_entry, SEEK_SET) >= 0;
  }

  const time_t now_ = ::time(nullptr);
  os::Fd here_;
  dev_t device_ = 0;
  std::vector<Level> way_;
  DiskUse use_;
};

}  // namespace

DiskUse disk_use_below(const std::string& directory) { return TreeWalk().run(directory); }

PodDiskUse pod_disk_use(runtime::Runtime& runtime, const AgentOptions& options, const runtime::SandboxConfig& pod) {
  PodDiskUse use;
  auto containers = runtime.pod_containers(pod.pod_uid);
  std::sort(containers.begin(), containers.end(), [](auto& a, auto& b) { return a.config.attempt > b.config.attempt; });
  for (const auto& c : containers) {
    if (use.containers.contains(c.config.name)) continue;
    auto& of = use.containers[c.config.name];
    of.rootfs = disk_use_below(runtime.writable_layer(c.id)) + disk_use_below(runtime.declared_volumes(c.id));
    if (!pod.log_directory.empty()) of.logs = disk_use_below(pod.log_directory + "/" + c.config.name);
    use.total = use.total + of.rootfs + of.logs;
  }
  const std::string directory = options.data_dir + "/pods/" + pod.pod_uid;
  for (const std::string& name : list_directory(directory + "/volumes"))
    use.total = use.total + (use.volumes[name] = disk_use_below(directory + "/volumes/" + name));
  use.total = use.total + disk_use_below(directory + "/containers");
  for (const char* file : {"/hosts", "/hostname", "/resolv.conf"})
    if (struct stat st; ::lstat((directory + file).c_str(), &st) == 0)
      use.total = use.total + DiskUse{static_cast<int64_t>(st.st_blocks) * 512, 1};
  return use;
}

}  // namespace skerry::agent
