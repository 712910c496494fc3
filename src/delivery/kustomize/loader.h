// Loader: the files one kustomization may read, relative to its folder.
#pragma once

#include <string>

#include "delivery/kustomize/file_source.h"
#include "delivery/kustomize/remote.h"

namespace skerry::kustomize {

std::string join_path(const std::string& root, const std::string& path);
bool is_remote_file(std::string_view path);  // http(s)://

// What all loaders of a build share.
struct LoadLimits {
  bool root_only = true;
  int folders = 0;   // opened so far
  size_t bytes = 0;  // read so far
  static constexpr int kMaxFolders = 2000;
  static constexpr size_t kMaxBytes = 256 << 20;
};

class Loader {
 public:
  // BadRequest if `path` is no folder.
  static Result<Loader> at(FileSource& files, LoadLimits& limits, const std::string& path);

  const std::string& root() const { return root_; }
  // A file's content; `path` relative to the root, or a URL.
  Result<std::string> load(const std::string& path) const;
  bool exists(const std::string& absolute_path) const { return files_->exists(absolute_path); }
  // A base or component: another folder. Errors as kustomize's: no folder, absolute, a cycle. `path` may be the
  // URL of a remote base.
  Result<Loader> base(const std::string& path) const;
  // Whether `path` is the URL of a remote base whose repository can be fetched.
  Status check_out(const std::string& path) const;
  // The directory that the files of a chart must be in: the repository of a remote base, or else "/".
  std::string chart_boundary() const { return repository_.empty() ? "/" : repository_; }
  // Resolves the absolute path of a chart's directory, which must be in `boundary`; empty if there is none.
  Result<std::string> chart_directory(const std::string& path, const std::string& boundary) const;

 private:
  Loader(FileSource& files, LoadLimits& limits, std::string root, const Loader* parent)
      : files_(&files), limits_(&limits), root_(std::move(root)), parent_(parent) {}
  Result<std::string> confirmed_folder(const std::string& path, const std::string& shown) const;
  Result<Loader> remote(const RemoteBase& base) const;
  Result<Loader> enter(const std::string& root, const std::string& repository) const;

  FileSource* files_;
  LoadLimits* limits_;
  std::string root_;
  std::string repository_;  // the checkout in which the root is, and which it cannot leave; empty: none
  const Loader* parent_;    // whose kustomization named this folder; outlives this
};

}  // namespace skerry::kustomize
