#include "delivery/render/remote_files.h"
#include "lib/tree/missing.h"

namespace skerry::render {

std::pair<const tree::Tree*, std::string> RemoteFiles::locate(const std::string& path) const {
  const std::string top = path.substr(0, path.find('/', 1));
  const auto found = checkouts_.find(top);
  if (found == checkouts_.end()) return {nullptr, path};
  return {&found->second, path.substr(top.size())};
}

bool RemoteFiles::exists(const std::string& path) {
  const auto [files, inner] = locate(path);
  return files != nullptr ? files->has(inner) || is_directory(path) : local_.exists(path);
}

bool RemoteFiles::is_directory(const std::string& path) {
  const auto [files, inner] = locate(path);
  return files != nullptr ? inner.empty() || files->has_folder(inner) : local_.is_directory(path);
}

Result<std::string> RemoteFiles::read(const std::string& path) {
  const auto [files, inner] = locate(path);
  return files != nullptr ? files->read(inner) : local_.read(path);
}

Result<std::string> RemoteFiles::resolve(const std::string& path) {
  const auto [files, inner] = locate(path);
  if (files == nullptr) return local_.resolve(path);
  TRY(tree::require_path(*files, inner));
  if (!exists(path)) return Error(Reason::kNotFound, path + ": no such file or directory");
  return path;
}

Result<std::string> RemoteFiles::fetch(const std::string& url) {
  const tree::Tree files = TRY(reading_.fetch({.kind = "file", .url = url}));
  if (files.empty()) return Error(Reason::kNotFound, "the fetch returned no file");
  return files.read(files.files().front().path);
}

Result<std::string> RemoteFiles::checkout(const std::string& url, const std::string& ref, bool submodules) {
  const std::string name = submodules ? "" : "without submodules";
  // The URL may hold a password, and paths are shown in messages.
  const std::string directory = "/.remote-" + tree::digest_of(url + "\n" + ref + name).substr(0, 32);
  if (checkouts_.contains(directory)) return directory;
  tree::Tree files =
      TRY(reading_.fetch({.kind = "git", .url = url, .name = name, .version = ref == "HEAD" ? "" : ref}));
  checkouts_.emplace(directory, std::move(files));
  return directory;
}

}  // namespace skerry::render
