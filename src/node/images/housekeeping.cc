#include "node/images/housekeeping.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "lib/base/disk_info.h"
#include "lib/base/log.h"
#include "lib/os/sysinfo.h"
#include "node/common/files.h"

namespace skerry::agent {

std::string next_rotation(const std::string& last, const std::string& now) {
  if (now > last) return now;
  std::string next = last;  // plus one, whatever stands between the digits
  for (size_t i = next.size(); i-- > 0;) {
    if (next[i] < '0' || next[i] > '9') continue;
    if (next[i] != '9') {
      ++next[i];
      break;
    }
    next[i] = '0';
  }
  return next;
}

namespace {

// Names in `directory` that begin so; sorted, so by time.
std::vector<std::string> rotated_logs(const std::string& directory, const std::string& prefix) {
  std::vector<std::string> found;
  for (auto& name : list_directory(directory))
    if (name.starts_with(prefix)) found.push_back(name);
  return found;
}

}  // namespace

void rotate_logs(runtime::Runtime& runtime, const AgentOptions& options,
                 const std::function<std::string(const runtime::ContainerInfo&)>& log_file,
                 const std::string& time_suffix) {
  for (auto& c : runtime.list_containers()) {
    if (c.state != runtime::ContainerState::kRunning) continue;
    const std::string path = log_file(c);
    if (path.empty()) continue;
    const auto slash = path.rfind('/');
    const std::string directory = path.substr(0, slash), prefix = path.substr(slash + 1) + ".";
    struct stat st {};
    // Somebody has deleted or moved it, and the old file would grow without limit. The next pass repeats a failure.
    if (::stat(path.c_str(), &st) != 0 && errno == ENOENT && make_directories(directory, 0755))
      (void)runtime.reopen_log(c.id);
    if (st.st_size < options.container_log_max_bytes) continue;
    auto rotated = rotated_logs(directory, prefix);
    const std::string target =
        path + "." + next_rotation(rotated.empty() ? "" : rotated.back().substr(prefix.size()), time_suffix);
    if (std::rename(path.c_str(), target.c_str()) != 0) continue;
    if (Status s = runtime.reopen_log(c.id); !s) {
      LOG_WARN("agent", "log of " << c.config.name << " cannot be reopened: " << s.error().message);
      std::rename(target.c_str(), path.c_str());
      continue;
    }
    rotated = rotated_logs(directory, prefix);
    for (size_t i = 0; i + static_cast<size_t>(std::max(1, options.container_log_max_files - 1)) < rotated.size(); ++i)
      ::unlink((directory + "/" + rotated[i]).c_str());
  }
}

int disk_used_percent(const std::string& directory) {
  auto disk = disk_info(directory);
  return disk && disk->total > 0 ? static_cast<int>((disk->total - disk->available) * 100 / disk->total) : 0;
}

void collect_images(runtime::Runtime& runtime, const std::string& directory, int down_to_percent,
                    const std::set<std::string>& in_use) {
  auto images = runtime.list_images();
  std::stable_sort(images.begin(), images.end(), [](auto& a, auto& b) { return a.size_bytes > b.size_bytes; });
  for (auto& image : images) {
    if (image.pinned || in_use.contains(image.id) || !runtime.can_pull_again(image)) continue;
    LOG_INFO("agent", "disk usage is " << disk_used_percent(directory) << " %: removing unused image "
                                       << (image.repo_tags.empty() ? image.id : image.repo_tags.front()));
    if (Status s = runtime.remove_image(image.id); !s)
      LOG_WARN("agent", "cannot remove image " << image.id << ": " << s.error().message);
    if (disk_used_percent(directory) <= down_to_percent) return;
  }
}

}  // namespace skerry::agent
