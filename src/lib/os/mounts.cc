#include "lib/os/mounts.h"

#include <fcntl.h>
#include <sys/mount.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/links.h"

namespace skerry::os {

namespace {

// mountinfo writes space, tab, newline and backslash as \ooo.
std::string unescape(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    auto octal = [&](size_t k) { return k < text.size() && text[k] >= '0' && text[k] <= '7'; };
    if (text[i] == '\\' && octal(i + 1) && octal(i + 2) && octal(i + 3)) {
      out += static_cast<char>((text[i + 1] - '0') * 64 + (text[i + 2] - '0') * 8 + (text[i + 3] - '0'));
      i += 3;
    } else {
      out += text[i];
    }
  }
  return out;
}

// Commas separate the options of overlayfs, and colons its lower directories.
std::string escape_overlay_path(const std::string& path) {
  std::string escaped;
  for (char c : path) {
    if (c == ',' || c == ':' || c == '\\') escaped += '\\';
    escaped += c;
  }
  return escaped;
}

}  // namespace

// The mount table has no links in its paths. The last component is not looked at: it may be the mount point of a file
// server that does not answer, or a link that a pod has planted.
std::string as_in_mount_table(const std::string& path) {
  const size_t slash = path.rfind('/');
  if (slash == 0 || slash == std::string::npos) return path;
  const std::string parent = real_path(path.substr(0, slash));
  return (parent == "/" ? "" : parent) + path.substr(slash);
}

std::vector<MountEntry> parse_mountinfo(std::string_view text) {
  std::vector<MountEntry> entries;
  for (std::string_view line : split(text, '\n')) {
    std::vector<std::string_view> f = split(line, ' ');
    size_t dash = 6;
    while (dash < f.size() && f[dash] != "-") ++dash;
    if (dash + 3 >= f.size()) continue;
    MountEntry entry;
    entry.device = f[2];
    entry.root = unescape(f[3]);
    entry.mount_point = unescape(f[4]);
    for (size_t i = 6; i < dash; ++i) entry.shared |= starts_with(f[i], "shared:");
    entry.type = f[dash + 1];
    entry.source = unescape(f[dash + 2]);
    entry.options = f[dash + 3];
    entries.push_back(std::move(entry));
  }
  return entries;
}

Result<std::vector<MountEntry>> list_mounts() { return parse_mountinfo(TRY(read_file("/proc/self/mountinfo"))); }

Result<bool> has_mount_at(const std::string& path) {
  const std::vector<MountEntry> mounts = TRY(list_mounts());
  const std::string real = as_in_mount_table(path);
  for (const MountEntry& entry : mounts)
    if (entry.mount_point == real) return true;
  return false;
}

bool is_mount_point(const std::string& path) { return has_mount_at(path).value_or(false); }

Status mount_at(const std::string& source, const std::string& target, const std::string& type, unsigned long flags,
                const std::string& options) {
  if (::mount(source.c_str(), target.c_str(), type.empty() ? nullptr : type.c_str(), flags,
              options.empty() ? nullptr : options.c_str()) != 0)
    return errno_error("mount " + (type.empty() ? source : type) + " at " + target, errno);
  return {};
}

Status bind_mount(const std::string& source, const std::string& target, bool recursive, BindPropagation propagation) {
  const unsigned long extent = recursive ? MS_REC : 0;
  TRY(mount_at(source, target, "", MS_BIND | extent, ""));
  return propagation == BindPropagation::kBothWays ? Status() : mount_at("", target, "", MS_SLAVE | extent, "");
}

Status mount_overlay(const std::vector<std::string>& lower, const std::string& upper, const std::string& work,
                     const std::string& target, const std::string& more_options) {
  auto options = [&](std::vector<std::string> paths) {
    for (std::string& path : paths) path = escape_overlay_path(path);
    std::string text = "lowerdir=" + join(paths, ":");
    if (!upper.empty()) text += ",upperdir=" + escape_overlay_path(upper) + ",workdir=" + escape_overlay_path(work);
    return more_options.empty() ? text : text + "," + more_options;
  };
  std::string text = options(lower);
  if (text.size() < 4000) return mount_at("overlay", target, "overlay", upper.empty() ? MS_RDONLY : 0, text);
  // mount(2) takes one page of options: name the many layers by short descriptors.
  std::vector<Fd> fds;
  std::vector<std::string> names;
  for (const std::string& path : lower) {
    fds.emplace_back(open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!fds.back()) return errno_error("open " + path, errno);
    names.push_back("/proc/self/fd/" + std::to_string(fds.back().get()));
  }
  return mount_at("overlay", target, "overlay", upper.empty() ? MS_RDONLY : 0, options(names));
}

Status unmount(const std::string& target) {
  if (umount2(target.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0 && errno != EINVAL && errno != ENOENT)
    return errno_error("unmount " + target, errno);
  return {};
}

Status unmount_below(const std::string& prefix) {
  std::vector<MountEntry> mounts = TRY(list_mounts());
  const std::string real = as_in_mount_table(prefix);
  std::erase_if(mounts,
                [&](const MountEntry& m) { return m.mount_point != real && !m.mount_point.starts_with(real + "/"); });
  // An unmount propagates to the peers of the parent mount, and the source of a bind mount is such a peer.
  for (const MountEntry& parent : mounts) {
    const auto is_child = [below = parent.mount_point + "/"](const MountEntry& m) {
      return m.mount_point.starts_with(below);
    };
    if (parent.shared && std::ranges::any_of(mounts, is_child) &&
        ::mount(nullptr, parent.mount_point.c_str(), nullptr, MS_SLAVE | MS_REC, nullptr) != 0 && errno != EINVAL &&
        errno != ENOENT)
      return errno_error("stop the propagation from " + parent.mount_point, errno);
  }
  Status result;
  for (auto it = mounts.rbegin(); it != mounts.rend(); ++it)
    if (Status status = unmount(it->mount_point); !status) result = status;
  return result;
}

}  // namespace skerry::os
