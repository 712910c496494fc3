#include "delivery/gitops/expansion/withheld_files.h"

#include <algorithm>

#include "delivery/render/glob.h"
#include "lib/base/strings.h"
#include "lib/tree/mount.h"

namespace skerry::gitops {
namespace {

constexpr char kWithheldText[] = "# The hub withholds this file from sites.\n";
constexpr char kStubName[] = "skerry-withheld.yaml";
constexpr size_t kLongestExaminedFilter = 1024;  // The time grows with its square.

// The topmost directory above `path` that has only stubs. Empty if there is none.
std::string directory_of_stubs(const tree::Tree& files, const std::string& path) {
  for (size_t end = path.find('/'); end != path.npos; end = path.find('/', end + 1))
    if (const auto below = files.below(path.substr(0, end)); !below.empty() && std::ranges::all_of(below, is_withheld))
      return path.substr(0, end);
  return "";
}

bool is_among_stubs(const tree::Tree& files, const std::string& path) {
  return !directory_of_stubs(files, path + "/").empty();
}

// The filters of an Argo CD directory may match the withheld files without matching the stub.
bool may_include_stubs(const Json& filters, const std::string& top, const tree::Tree& files) {
  const auto below = files.below(top == "." ? "" : top);
  const auto stub = std::ranges::find_if(below, is_withheld);
  if (stub == below.end()) return false;
  const std::string directory = (directory_of_stubs(files, stub->path) + "/").erase(0, top == "." ? 0 : top.size() + 1);
  const std::string name = directory + kStubName;
  const std::string include = json::str(filters, "include"), exclude = json::str(filters, "exclude");
  const auto matches = [](const std::string& pattern, const std::string& text) {
    return render::Glob(pattern, render::Glob::kAcrossSlashes).matches(text);
  };
  if (matches(exclude, name) && (matches(exclude, directory) || matches(include, name))) return false;
  if (include.size() > kLongestExaminedFilter) return true;
  // The names in the directory are unknown, so it is enough that a beginning of the pattern leads there.
  for (size_t size = 0; !include.empty() && size <= include.size(); ++size)
    if (const std::string start = include.substr(0, size); matches(start, directory) || matches(start + "}", directory))
      return true;
  return false;
}

// A path is relative to the top of the tree, or to the nearest field named "path".
bool has_path_to_stubs(const Json& value, const std::string& base, const tree::Tree& files) {
  if (value.is_string()) {
    const std::string path = value.get<std::string>();
    return path.find('/') != path.npos && (is_among_stubs(files, clean_path("./" + path)) ||
                                           is_among_stubs(files, clean_path("./" + base + "/" + path)));
  }
  if (!value.is_structured()) return false;
  const std::string directory = json::str(value, "path", base);
  if (json::boolean(value, "recurse")) return may_include_stubs(value, clean_path("./" + directory), files);
  for (const auto& item : value.items())
    if (item.key() != "values" && item.key() != "valuesObject" && has_path_to_stubs(item.value(), directory, files))
      return true;
  return false;
}

}  // namespace

tree::Tree with_stubs(const tree::Tree& sent, const tree::Tree& whole, const std::string& fleet_file) {
  const tree::File* const skipped = whole.find(fleet_file);
  std::map<std::string, std::string> stubs;
  for (const tree::File& file : whole.files())
    if (&file != skipped && !sent.has(file.path)) stubs[file.path] = kWithheldText;
  return stubs.empty() ? sent : tree::mount(sent, "", tree::Tree::of(stubs));
}

tree::Tree without_stubs(const tree::Tree& files) {
  return std::ranges::any_of(files.files(), is_withheld) ? tree::filter(files, std::not_fn(is_withheld)) : files;
}

tree::Tree with_one_stub(const tree::Tree& files) {
  const auto stub = std::ranges::find_if(files.files(), is_withheld);
  if (stub == files.files().end()) return files;
  return tree::mount(without_stubs(files), directory_of_stubs(files, stub->path),
                     tree::Tree::of({{kStubName, kWithheldText}}));
}

const tree::Digest& withheld_digest() {
  static const tree::Digest kDigest = tree::digest_of(kWithheldText);
  return kDigest;
}

bool names_withheld_file(const Json& application, const tree::Tree& files) {
  return has_path_to_stubs(json::find(application, "spec"), "", files);
}

bool reads_withheld_file(const std::vector<std::string>& paths, const tree::Tree& files) {
  return std::ranges::any_of(paths, [&](const std::string& path) { return !directory_of_stubs(files, path).empty(); });
}

}  // namespace skerry::gitops
