#include "lib/tree/missing.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::tree {
namespace {

Status error_in_placeholder(const Tree& files, const std::string& path) {
  const std::string text = TRY(files.read(path));
  const std::string line = text.substr(0, text.find('\n'));
  return Error(Reason::kInvalid, line.substr(line.find(' ') + 1) + kHowToSkipSubmodule);
}

std::string_view parent_of_path(std::string_view path) {
  const size_t slash = path.rfind('/');
  return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

}  // namespace

std::string placeholder_text(std::string cause) {
  std::ranges::replace(cause, '\n', ' ');
  return "# " + cause + "\nkind: MissingSubmodule\n";
}

bool is_placeholder(std::string_view path) { return path.substr(path.rfind('/') + 1) == kPlaceholderName; }

Status require_path(const Tree& files, std::string_view path) {
  const std::string clean = clean_path("./" + std::string(path));
  for (std::string_view directory = clean;; directory = parent_of_path(directory)) {
    if (const File* file = files.find(std::string(directory) + "/" + kPlaceholderName))
      return error_in_placeholder(files, file->path);
    if (directory.empty()) return {};
  }
}

Status require_directory(const Tree& files, std::string_view directory) {
  for (const File& file : files.below(directory))
    if (is_placeholder(file.path)) return error_in_placeholder(files, file.path);
  return require_path(files, directory);
}

Status require_matches(const Tree& files, std::string_view pattern) {
  const size_t wildcard = pattern.find_first_of("*?[{");
  return require_directory(files,
                           wildcard == std::string_view::npos ? pattern : parent_of_path(pattern.substr(0, wildcard)));
}

}  // namespace skerry::tree
