#include "node/volumes/atomic_writer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <set>

#include "lib/base/strings.h"
#include "node/common/files.h"

namespace skerry::agent {
namespace {

std::string read_link(const std::string& path) {
  char buffer[4096];
  ssize_t n = ::readlink(path.c_str(), buffer, sizeof buffer);
  return n < 0 ? "" : std::string(buffer, static_cast<size_t>(n));
}

// Beside the entries that start with "..", we only make links. Removing or replacing any other entry would detach the
// volume that a container has mounted on it.
bool is_nested_mount_point(const std::string& directory, const std::string& name) {
  struct stat st {};
  return !name.starts_with("..") && ::lstat((directory + "/" + name).c_str(), &st) == 0 && !S_ISLNK(st.st_mode);
}

mode_t file_mode(const FilePayload& file, std::optional<int64_t> gid) { return file.mode | (gid ? 0440 : 0); }

// The runtime creates an empty file to mount a file on. To tell our own empty files from those, even after their keys
// have gone, we give them a modification time in whole seconds.
Status mark_empty_file(const std::string& path) {
  struct stat st {};
  if (::stat(path.c_str(), &st) != 0) return errno_error("stat " + path, errno);
  const timespec times[] = {st.st_atim, {.tv_sec = st.st_mtim.tv_sec, .tv_nsec = 0}};
  if (::utimensat(AT_FDCWD, path.c_str(), times, 0) != 0) return errno_error("set the time of " + path, errno);
  return {};
}

// Earlier versions marked nothing, so the place counts too: only a directory of `items` can hold a mount point.
bool is_file_mount_point(const std::string& path, const struct stat& st, const Payload& payload) {
  return S_ISREG(st.st_mode) && st.st_size == 0 && st.st_mtim.tv_nsec != 0 && path.find('/') != std::string::npos &&
         !payload.contains(path);
}

// Returns the paths of the files below `root` that start with `prefix`, apart from mount points.
std::set<std::string> list_files(const std::string& root, const Payload& payload, const std::string& prefix = "") {
  std::set<std::string> files;
  for (auto& name : list_directory(root + "/" + prefix)) {
    struct stat st {};
    const std::string path = prefix + name;
    if (::lstat((root + "/" + path).c_str(), &st) != 0) continue;
    if (S_ISDIR(st.st_mode)) files.merge(list_files(root, payload, path + "/"));
    else if (!is_file_mount_point(path, st, payload)) files.insert(path);
  }
  return files;
}

bool has_file_below(const std::set<std::string>& files, const std::string& directory) {
  const auto first = files.lower_bound(directory + "/");
  return first != files.end() && first->starts_with(directory + "/");
}

bool unchanged(const std::string& current, const Payload& payload, std::optional<int64_t> gid) {
  if (list_files(current, payload).size() != payload.size()) return false;
  for (auto& [path, file] : payload) {
    struct stat st {};
    std::string full = current + "/" + path;
    if (::lstat(full.c_str(), &st) != 0 || !S_ISREG(st.st_mode)) return false;
    if ((st.st_mode & 07777) != file_mode(file, gid)) return false;
    if (static_cast<uint64_t>(st.st_size) != file.data.size()) return false;
    auto now = read_file(full);
    if (!now || *now != file.data) return false;
  }
  return true;
}

Status link_atomic(const std::string& target, const std::string& path) {
  if (read_link(path) == target) return {};
  std::string temporary = path + "_tmp";
  ::unlink(temporary.c_str());
  if (::symlink(target.c_str(), temporary.c_str()) != 0) return errno_error("symlink " + temporary, errno);
  if (::rename(temporary.c_str(), path.c_str()) != 0) return errno_error("rename to " + path, errno);
  return {};
}

Status make_group_directory(const std::string& path, std::optional<int64_t> gid) {
  if (::mkdir(path.c_str(), 0755) != 0 && errno != EEXIST) return errno_error("mkdir " + path, errno);
  mode_t mode = 0755;
  if (gid) {
    if (::chown(path.c_str(), static_cast<uid_t>(-1), static_cast<gid_t>(*gid)) != 0)
      return errno_error("chown " + path, errno);
    mode |= 02550;
  }
  if (::chmod(path.c_str(), mode) != 0) return errno_error("chmod " + path, errno);
  return {};
}

Status make_parents(const std::string& root, const std::string& path, std::optional<int64_t> gid) {
  for (size_t slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1))
    TRY(make_group_directory(root + "/" + path.substr(0, slash), gid));
  return {};
}

// A mount moves with its mount point. A directory without files is one, or leads to one, because no payload has any.
// `files` are those of `from`.
void move_mount_points(const std::string& from, const std::set<std::string>& files, const std::string& to,
                       std::optional<int64_t> gid, const std::string& prefix = "") {
  for (auto& name : list_directory(from + "/" + prefix)) {
    struct stat st {};
    const std::string path = prefix + name, source = from + "/" + path;
    if (::lstat(source.c_str(), &st) != 0) continue;
    const bool is_directory = S_ISDIR(st.st_mode);
    const bool moves = is_directory ? !has_file_below(files, path) : !files.contains(path);
    if (moves && make_parents(to, path, gid) && ::rename(source.c_str(), (to + "/" + path).c_str()) == 0) continue;
    if (is_directory) move_mount_points(from, files, to, gid, path + "/");
  }
}

Status write_files(const std::string& root, const Payload& payload, std::optional<int64_t> gid) {
  TRY(make_group_directory(root, gid));
  for (auto& [path, file] : payload) {
    TRY(make_parents(root, path, gid));
    std::string full = root + "/" + path;
    TRY(write_file_atomic(full, file.data, file_mode(file, gid)));
    if (file.data.empty()) TRY(mark_empty_file(full));
    if (file.uid || gid) {
      uid_t uid = file.uid ? static_cast<uid_t>(*file.uid) : static_cast<uid_t>(-1);
      gid_t group = gid ? static_cast<gid_t>(*gid) : static_cast<gid_t>(-1);
      if (::chown(full.c_str(), uid, group) != 0) return errno_error("chown " + full, errno);
      ::chmod(full.c_str(), file_mode(file, gid));  // chown drops set-id bits
    }
  }
  return {};
}

std::string directory_name(WallTime now) {
  std::string t = format_rfc3339(now, 9);  // 2026-01-02T03:04:05.123456789Z
  t.pop_back();
  for (auto& c : t)
    if (c == '-' || c == ':' || c == 'T') c = '_';
  return ".." + t;
}

}  // namespace

Status check_payload_path(const std::string& path) {
  if (path.empty() || path.size() > 4096)
    return Error(Reason::kInvalid, "invalid path: must not be empty or longer than 4096 characters");
  if (path[0] == '/') return Error(Reason::kInvalid, "invalid path: must be relative path: " + path);
  if (path.starts_with("..")) return Error(Reason::kInvalid, "invalid path: must not start with '..': " + path);
  for (auto part : split(path, '/')) {
    if (part == "..") return Error(Reason::kInvalid, "invalid path: must not contain '..': " + path);
    if (part.empty() || part == "." || part.size() > 255) return Error(Reason::kInvalid, "invalid path: " + path);
  }
  return {};
}

Result<bool> write_payload(const std::string& directory, Payload given, std::optional<int64_t> gid, WallTime now) {
  Payload payload;
  for (auto& [path, file] : given) payload[clean_path(path)] = std::move(file);
  for (auto& [path, file] : payload) TRY(check_payload_path(path));
  const std::string data = directory + "/..data";
  const std::string old = read_link(data);
  const bool same = !old.empty() && unchanged(directory + "/" + old, payload, gid);
  std::string current = old;
  if (!same) {
    current = directory_name(now);
    while (exists(directory + "/" + current)) current += "x";
    if (Status s = write_files(directory + "/" + current, payload, gid); !s) {
      (void)remove_tree(directory + "/" + current);
      return s.error();
    }
    if (Status s = link_atomic(current, data); !s) {
      (void)remove_tree(directory + "/" + current);
      return s.error();
    }
    if (const std::string from = directory + "/" + old; !old.empty())
      move_mount_points(from, list_files(from, payload), directory + "/" + current, gid);
  }
  std::set<std::string> tops;
  for (auto& [path, file] : payload) tops.insert(path.substr(0, path.find('/')));
  for (auto& name : list_directory(directory + "/" + current)) tops.insert(name);  // It may hold only mount points.
  for (auto& top : tops)
    if (!is_nested_mount_point(directory, top)) TRY(link_atomic("..data/" + top, directory + "/" + top));
  for (auto& name : list_directory(directory)) {
    if (name == "..data" || name == current || tops.contains(name) || is_nested_mount_point(directory, name)) continue;
    TRY(remove_tree(directory + "/" + name));
  }
  return !same;
}

}  // namespace skerry::agent
