#include "lib/tree/folder.h"

#include <sys/stat.h>

#include <cerrno>
#include <deque>
#include <set>

#include "lib/os/files.h"
#include "lib/os/links.h"
#include "lib/tree/builder.h"

namespace skerry::tree {
namespace {

// The absolute path without symbolic links, with a slash at its end.
std::string resolved_directory(const std::string& path) {
  const std::string resolved = os::real_path(path);
  return resolved.ends_with('/') ? resolved : resolved + "/";
}

}  // namespace

Result<Tree> from_folder(const std::string& folder, bool (*wanted)(std::string_view name, bool is_folder)) {
  if (!os::is_directory(folder + "/.")) return Error(Reason::kNotFound, folder + ": no such folder");
  const Bounds bounds;
  Builder builder(nullptr, bounds);
  const std::string top = resolved_directory(folder);
  std::set<std::string> visited, linked_files;
  // What vanishes meanwhile is not NotFound: that would say that all has.
  for (std::deque<std::string> waiting{""}; !waiting.empty();) {
    const std::string prefix = std::move(waiting.back());
    waiting.pop_back();
    const auto names = os::list_directory(folder + "/" + prefix);
    if (!names) return internal_error(names.error().message);
    const std::string here = resolved_directory(folder + "/" + prefix);
    if (!visited.insert(here).second) continue;
    for (const std::string& name : *names) {
      const std::string path = prefix + name, whole = folder + "/" + path;
      if (name == ".git" || !is_path(name)) continue;
      struct stat status;
      if (lstat(whole.c_str(), &status) != 0) return internal_error(errno_error("stat " + whole, errno).message);
      const bool is_link = S_ISLNK(status.st_mode);
      if (is_link && stat(whole.c_str(), &status) != 0) {
        if (errno == EIO || errno == ENOMEM || errno == ESTALE) return errno_error("stat " + whole, errno);
        continue;  // It leads nowhere.
      }
      if (wanted && !wanted(name, S_ISDIR(status.st_mode))) continue;
      if (S_ISDIR(status.st_mode)) {
        TRY(builder.count(path));
        if (!is_link) {
          waiting.push_back(path + "/");
        } else if (const std::string target = resolved_directory(whole);
                   !top.starts_with(target) && !here.starts_with(target)) {
          waiting.push_front(path + "/");
        }
      } else if (S_ISREG(status.st_mode)) {
        if (is_link) linked_files.insert(os::real_path(whole));
        else if (here != top + prefix && linked_files.contains(here + name)) continue;
        auto content = os::read_file(whole, bounds.file_bytes);
        if (!content) return internal_error(content.error().message);
        TRY(builder.add(path, std::move(*content)));
      }
    }
  }
  return builder.finish();
}

}  // namespace skerry::tree
