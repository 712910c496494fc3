#include "lib/tree/builder.h"

#include "lib/base/strings.h"

namespace skerry::tree {

namespace {

constexpr int kLinksInARow = 8;
constexpr uint64_t kAveragePathBytes = 128;

Status check_path(const std::string& path) {
  if (is_path(path)) return {};
  return Error(Reason::kInvalid, "a file cannot have the path " + in_quotes(path.substr(0, 200)));
}

}  // namespace

Digest MemoryContents::put(std::string content) {
  Digest digest = digest_of(content);
  by_digest_[digest] = std::move(content);
  return digest;
}

Result<std::string> MemoryContents::get(const Digest& digest) const {
  const auto it = by_digest_.find(digest);
  if (it == by_digest_.end()) return Error(Reason::kNotFound, "no content has the digest " + digest);
  return it->second;
}

Builder::Builder(Store* store, const Bounds& bounds)
    : store_(store),
      bounds_(bounds),
      hold_(store ? store->hold() : nullptr),
      memory_(std::make_shared<MemoryContents>()) {}

Status Builder::count(std::string_view path, uint64_t bytes) {
  const auto beyond = [](std::string_view what, uint64_t bound, const char* unit) {
    return Error(Reason::kRequestEntityTooLarge, std::string(what) + " has more than " + std::to_string(bound) + unit);
  };
  if (bytes > bounds_.file_bytes) return beyond(path, bounds_.file_bytes, " bytes");
  if ((bytes_ += bytes) > bounds_.bytes) return beyond("the tree", bounds_.bytes, " bytes");
  if (++entries_ > bounds_.files) return beyond("the tree", bounds_.files, " files and folders");
  if ((path_bytes_ += path.size()) / kAveragePathBytes > bounds_.files)
    return beyond("the tree", bounds_.files * kAveragePathBytes, " bytes of paths");
  return {};
}

Status Builder::add(File stored) {
  TRY(check_path(stored.path));
  TRY(count(stored.path, stored.size));
  files_[std::move(stored.path)] = {"", std::move(stored.digest), stored.size};
  return {};
}

Status Builder::add(const std::string& path, std::string content) {
  TRY(add(File{path, "", content.size()}));
  files_[path].digest = store_ ? TRY(store_->put(content)) : memory_->put(std::move(content));
  return {};
}

Status Builder::link(const std::string& path, std::string_view target) {
  TRY(check_path(path));
  const std::string joined = path + "/../" + std::string(target);
  TRY(count(joined));
  std::string to = clean_path(joined);
  if (!target.starts_with('/') && is_path(to) && !(path + "/").starts_with(to + "/")) links_[path] = std::move(to);
  return {};
}

Status Builder::copy(const std::string& from, const std::string& to) {
  std::vector<File> copies;
  if (const auto it = files_.find(from); it != files_.end()) copies.push_back({to, it->second.digest, it->second.size});
  const std::string folder = from + "/";
  for (auto it = files_.lower_bound(folder); it != files_.end() && it->first.starts_with(folder); ++it)
    copies.push_back({to + it->first.substr(from.size()), it->second.digest, it->second.size});
  for (File& file : copies)
    if (!files_.contains(file.path)) TRY(add(std::move(file)));
  return {};
}

Result<Tree> Builder::finish() {
  size_t before = 0;
  for (int round = 0; round < kLinksInARow && before != files_.size(); ++round) {
    before = files_.size();
    for (const auto& [path, target] : links_) TRY(copy(target, path));
  }
  std::vector<File> files;
  files.reserve(files_.size());
  for (auto it = files_.begin(); it != files_.end(); it = files_.erase(it))
    files.push_back({it->first, std::move(it->second.digest), it->second.size});
  return store_ ? store_->tree(std::move(files)) : Tree(std::move(files), memory_);
}

}  // namespace skerry::tree
