#include "lib/tree/mount.h"

#include <set>

namespace skerry::tree {
namespace {

class MountedContents final : public Contents {
 public:
  MountedContents(Tree base, Tree other) : base_(std::move(base)), other_(std::move(other)) {
    for (const File& file : other_.files()) of_other_.insert(file.digest);
  }
  Result<std::string> get(const Digest& digest) const override {
    return (of_other_.contains(digest) ? other_ : base_).contents()->get(digest);
  }

 private:
  const Tree base_, other_;
  std::set<Digest> of_other_;
};

}  // namespace

Tree mount(const Tree& base, const std::string& directory, const Tree& other) {
  std::vector<File> files(base.files().begin(), base.files().end());
  for (File file : other.files()) {
    if (!directory.empty()) file.path = directory + "/" + file.path;
    if (is_path(file.path)) files.push_back(std::move(file));
  }
  return {std::move(files), std::make_shared<MountedContents>(base, other)};
}

Tree filter(const Tree& all, const std::function<bool(const File&)>& keeps) {
  std::vector<File> files;
  for (const File& file : all.files())
    if (keeps(file)) files.push_back(file);
  if (files.size() == all.files().size()) return all;
  return {std::move(files), all.contents()};
}

}  // namespace skerry::tree
