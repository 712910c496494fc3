#include "lib/tree/missing.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/tree/mount.h"

namespace skerry::tree {
namespace {

// A placeholder has two comment lines, the cause and the commit. With this third line it is an invalid manifest.
constexpr char kRequiredMark[] = "kind: MissingSubmodule\n";

std::string placeholder_comment(const Tree& files, const std::string& path, size_t line) {
  const std::string text = files.read(path).value_or("");
  const auto lines = split(text, '\n');
  return line < lines.size() && lines[line].starts_with("# ") ? std::string(lines[line].substr(2)) : "";
}

Status error_in_placeholder(const Tree& files, const std::string& path) {
  return Error(Reason::kInvalid, placeholder_comment(files, path, 0) + kHowToSkipSubmodule);
}

std::string_view parent_of_path(std::string_view path) {
  const size_t slash = path.rfind('/');
  return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

std::string submodule_of_placeholder(const Tree& files, const std::string& path) {
  return std::string(parent_of_path(path)) + "@" + placeholder_comment(files, path, 1);
}

bool is_optional_placeholder(const Tree& files, const File& file) {
  return is_placeholder(file.path) && !files.read(file.path).value_or(kRequiredMark).ends_with(kRequiredMark);
}

}  // namespace

std::string placeholder_text(const std::string& commit, std::string cause) {
  std::ranges::replace(cause, '\n', ' ');
  return "# " + cause + "\n# " + commit + "\n";
}

bool is_placeholder(std::string_view path) { return path.substr(path.rfind('/') + 1) == kPlaceholderName; }

MissingSubmodules missing_submodules(const Tree& files) {
  MissingSubmodules all;
  for (const File& file : files.files())
    if (is_placeholder(file.path)) all.insert(submodule_of_placeholder(files, file.path));
  return all;
}

std::string newly_missing(const MissingSubmodules& before, const MissingSubmodules& now) {
  const auto found = std::ranges::find_if(now, [&](const std::string& one) { return !before.contains(one); });
  return found == now.end() ? "" : *found;
}

std::set<std::string> describe_missing(const Tree& files) {
  std::set<std::string> all;
  for (const File& file : files.files())
    if (is_placeholder(file.path)) all.insert("left out " + placeholder_comment(files, file.path, 0));
  return all;
}

Tree mark_required(const Tree& files, const std::function<bool(const std::string&)>& is_required) {
  std::map<std::string, std::string> marked;
  for (const File& file : files.files())
    if (is_optional_placeholder(files, file) && is_required(submodule_of_placeholder(files, file.path)))
      marked[file.path] = files.read(file.path).value_or("") + kRequiredMark;
  return marked.empty() ? files : mount(files, "", Tree::of(marked));
}

Tree mark_lost(const Tree& files, const Tree& before) {
  return mark_required(files, [&](const std::string& submodule) {
    const std::string path = submodule.substr(0, submodule.rfind('@'));
    return before.has(path) || !std::ranges::all_of(before.below(path), [&](const File& file) {
             return is_optional_placeholder(before, file);
           });
  });
}

Tree without_optional(const Tree& files) {
  return filter(files, [&](const File& file) { return !is_optional_placeholder(files, file); });
}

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
