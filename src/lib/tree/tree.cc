#include "lib/tree/tree.h"

#include <algorithm>
#include <mutex>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/tree/builder.h"

namespace skerry::tree {

namespace {

std::string from_top(std::string_view path) { return clean_path("./" + std::string(path)); }

std::string folder_prefix(std::string_view folder) {
  const std::string clean = from_top(folder);
  return clean == "." ? "" : clean + "/";
}

std::span<const File> from_path_on(std::span<const File> files, const std::string& path) {
  return {std::partition_point(files.begin(), files.end(), [&](const File& f) { return f.path < path; }), files.end()};
}

}  // namespace

Digest digest_of(std::string_view content) { return crypt::sha256_hex(content); }

bool is_digest(std::string_view text) {
  return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == text.npos;
}

bool is_path(std::string_view path) {
  if (path.size() > 1024) return false;
  for (const unsigned char c : path)
    if (c < ' ') return false;
  for (const std::string_view name : split(path, '/'))
    if (name.empty() || name == "." || name == "..") return false;
  return true;
}

struct Tree::Data {
  std::vector<File> files;
  std::shared_ptr<const Contents> contents;
  mutable std::once_flag digested;
  mutable Digest digest;
};

Tree::Tree(std::vector<File> files, std::shared_ptr<const Contents> contents) {
  auto data = std::make_shared<Data>();
  data->contents = std::move(contents);
  const auto out_of_order = [](const File& a, const File& b) { return a.path >= b.path; };
  if (std::adjacent_find(files.begin(), files.end(), out_of_order) == files.end()) {
    data->files = std::move(files);
  } else {
    std::map<std::string_view, File*> sorted;
    for (File& file : files) sorted[file.path] = &file;
    data->files.reserve(sorted.size());
    for (const auto& entry : sorted) data->files.push_back(std::move(*entry.second));
  }
  data_ = std::move(data);
}

Tree Tree::of(std::map<std::string, std::string> files) {
  auto contents = std::make_shared<MemoryContents>();
  std::vector<File> listed;
  for (auto& [path, content] : files) {
    listed.push_back({from_top(path), "", content.size()});
    listed.back().digest = contents->put(std::move(content));
  }
  return Tree(std::move(listed), std::move(contents));
}

std::span<const File> Tree::files() const { return data_ ? data_->files : std::span<const File>(); }

std::shared_ptr<const Contents> Tree::contents() const { return data_ ? data_->contents : nullptr; }

const File* Tree::find(std::string_view path) const {
  const std::string clean = from_top(path);
  const auto rest = from_path_on(files(), clean);
  return !rest.empty() && rest[0].path == clean ? rest.data() : nullptr;
}

Result<std::string> Tree::read(std::string_view path) const {
  const File* file = find(path);
  if (!file) return Error(Reason::kNotFound, std::string(path) + ": no such file");
  auto content = data_->contents->get(file->digest);
  // Never NotFound: a file that was lost must not be taken for one that was removed.
  if (!content) return internal_error(file->path + ": " + content.error().message);
  return content;
}

std::span<const File> Tree::below(std::string_view folder) const {
  const std::string prefix = folder_prefix(folder);
  const auto rest = from_path_on(files(), prefix);
  return {rest.begin(),
          std::partition_point(rest.begin(), rest.end(), [&](const File& f) { return f.path.starts_with(prefix); })};
}

Tree Tree::subtree(std::string_view folder) const {
  const size_t cut = folder_prefix(folder).size();
  if (cut == 0) return *this;
  std::vector<File> inside;
  for (const File& file : below(folder)) inside.push_back({file.path.substr(cut), file.digest, file.size});
  return Tree(std::move(inside), contents());
}

std::string Tree::listing() const {
  std::string text;
  for (const File& file : files()) text += file.digest + " " + std::to_string(file.size) + " " + file.path + "\n";
  return text;
}

Digest Tree::digest() const {
  if (!data_) return digest_of("");
  std::call_once(data_->digested, [&] { data_->digest = digest_of(listing()); });
  return data_->digest;
}

Result<std::vector<File>> parse_listing(std::string_view listing, const Bounds& bounds) {
  const Error malformed(Reason::kInvalid, "the listing of a tree is malformed");
  std::vector<File> files;
  uint64_t bytes = 0;
  while (!listing.empty()) {
    const size_t end = listing.find('\n'), blank = listing.find(' ', 65);
    if (end == listing.npos || blank > end || listing[64] != ' ') return malformed;
    const std::string_view digits = listing.substr(65, blank - 65);
    File file{std::string(listing.substr(blank + 1, end - blank - 1)), Digest(listing.substr(0, 64)),
              static_cast<uint64_t>(parse_int(digits).value_or(0))};
    if (!is_digest(file.digest) || !is_path(file.path) || std::to_string(file.size) != digits) return malformed;
    if (!files.empty() && files.back().path >= file.path) return malformed;
    bytes += file.size;
    if (files.size() >= bounds.files || file.size > bounds.file_bytes || bytes > bounds.bytes)
      return Error(Reason::kRequestEntityTooLarge, "the tree is too large");
    files.push_back(std::move(file));
    listing.remove_prefix(end + 1);
  }
  return files;
}

}  // namespace skerry::tree
