// GitCheckouts: the remote bases of a kustomization. As in kubectl, `git` fetches them, so the user's SSH keys and
// credential helpers apply.
#pragma once

#include <map>
#include <string>
#include <tuple>

#include "lib/base/result.h"

namespace skerry::kubectl {

class GitCheckouts {
 public:
  GitCheckouts() = default;
  GitCheckouts(const GitCheckouts&) = delete;
  GitCheckouts& operator=(const GitCheckouts&) = delete;
  ~GitCheckouts();  // removes the directories

  // Returns a temporary directory with the files of that revision. An empty `ref` means HEAD.
  Result<std::string> get(const std::string& url, const std::string& ref, bool submodules);

 private:
  std::map<std::tuple<std::string, std::string, bool>, std::string> directories_;
};

}  // namespace skerry::kubectl
