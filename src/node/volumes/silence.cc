#include "node/volumes/silence.h"

#include <sys/vfs.h>

#include <algorithm>
#include <map>
#include <memory>

#include "lib/base/thread.h"
#include "lib/os/mounts.h"

namespace skerry::agent {
namespace {

constexpr std::chrono::seconds kMountPatience{2};

struct OpenQuestions {
  Mutex mutex;
  ConditionVariable answered;
  std::map<std::string, MonoTime> due;  // by mount point
};

bool has_file_server(const os::MountEntry& mount) {
  for (const char* type : {"nfs", "cifs", "smb", "ceph", "9p", "fuse"})
    if (mount.type.starts_with(type)) return true;
  return false;
}

}  // namespace

bool mount_answers(const std::string& path) {
  const auto mounts = os::list_mounts();
  if (!mounts || std::ranges::none_of(*mounts, [&](auto& m) { return m.mount_point == path && has_file_server(m); }))
    return true;
  // The threads that ask cannot be interrupted, so nobody joins them, and they may outlive all else.
  static const auto questions = std::make_shared<OpenQuestions>();
  std::unique_lock lock(questions->mutex);
  const auto [question, is_new] = questions->due.try_emplace(path, SystemClock().mono() + kMountPatience);
  const MonoTime due = question->second;
  if (is_new)
    std::thread([open = questions, path] {
      struct statfs ignored;
      ::statfs(path.c_str(), &ignored);  // never answered from a cache
      std::lock_guard l(open->mutex);
      open->due.erase(path);
      open->answered.notify_all();
    }).detach();
  return questions->answered.wait_until(lock, due, [&] {
    const auto open = questions->due.find(path);
    return open == questions->due.end() || open->second != due;
  });
}

}  // namespace skerry::agent
