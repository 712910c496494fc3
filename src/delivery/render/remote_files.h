// RemoteFiles: the files of a tree for kustomize, together with the remote bases and URLs that its kustomizations name.
// Reading::fetch() gets those. They are never decrypted.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "delivery/kustomize/file_source.h"
#include "delivery/render/original.h"
#include "lib/tree/tree.h"

namespace skerry::render {

class RemoteFiles final : public kustomize::FileSource {
 public:
  RemoteFiles(kustomize::FileSource& local, const Reading& reading) : local_(local), reading_(reading) {}

  bool exists(const std::string& path) override;
  bool is_directory(const std::string& path) override;
  Result<std::string> read(const std::string& path) override;
  Result<std::string> resolve(const std::string& path) override;
  Result<std::string> fetch(const std::string& url) override;
  Result<std::string> checkout(const std::string& url, const std::string& ref, bool submodules) override;

  // Returns the checkout that holds `path`, and the path in it. The tree is null for a local path.
  std::pair<const tree::Tree*, std::string> locate(const std::string& path) const;

 private:
  kustomize::FileSource& local_;
  const Reading& reading_;
  std::map<std::string, tree::Tree> checkouts_;  // by directory
};

}  // namespace skerry::render
