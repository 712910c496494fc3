#include "delivery/gitops/expansion/withheld_files.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/tree/mount.h"

namespace skerry::gitops {
namespace {

constexpr char kWithheldText[] = "# The hub withholds this file from sites.\n";

bool is_among_stubs(const tree::Tree& files, const std::string& path) {
  const auto siblings = files.below(path.substr(0, path.rfind('/')));
  return !siblings.empty() && std::ranges::all_of(siblings, is_withheld);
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

const tree::Digest& withheld_digest() {
  static const tree::Digest kDigest = tree::digest_of(kWithheldText);
  return kDigest;
}

bool names_withheld_file(const Json& application, const tree::Tree& files) {
  return has_path_to_stubs(json::find(application, "spec"), "", files);
}

}  // namespace skerry::gitops
