#include "lib/tree/folder.h"

#include <sys/stat.h>

#include <cerrno>

#include "lib/os/files.h"
#include "lib/tree/builder.h"

namespace skerry::tree {

Result<Tree> from_folder(const std::string& folder, bool (*wanted)(std::string_view name, bool is_folder)) {
  if (!os::is_directory(folder + "/.")) return Error(Reason::kNotFound, folder + ": no such folder");
  const Bounds bounds;
  Builder builder(nullptr, bounds);
  // What vanishes meanwhile is not NotFound: that would say that all has.
  for (std::vector<std::string> waiting{""}; !waiting.empty();) {
    const std::string prefix = std::move(waiting.back());
    waiting.pop_back();
    const auto names = os::list_directory(folder + "/" + prefix);
    if (!names) return internal_error(names.error().message);
    for (const std::string& name : *names) {
      const std::string path = prefix + name, whole = folder + "/" + path;
      if (name == ".git" || !is_path(name)) continue;
      struct stat status;
      if (lstat(whole.c_str(), &status) != 0) return internal_error(errno_error("stat " + whole, errno).message);
      if (wanted && !wanted(name, S_ISDIR(status.st_mode))) continue;
      if (S_ISDIR(status.st_mode)) {
        TRY(builder.count(path));
        waiting.push_back(path + "/");
      } else if (stat(whole.c_str(), &status) == 0 && S_ISREG(status.st_mode)) {
        auto content = os::read_file(whole, bounds.file_bytes);
        if (!content) return internal_error(content.error().message);
        TRY(builder.add(path, std::move(*content)));
      }
    }
  }
  return builder.finish();
}

}  // namespace skerry::tree
