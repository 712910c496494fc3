// The URL of a remote base: a directory in a Git repository.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace skerry::kustomize {

struct RemoteBase {
  std::string url;        // of the repository, as Git takes it
  std::string ref;        // a branch, a tag or a commit; empty: HEAD
  std::string directory;  // in the repository; empty: its root
  bool submodules = true;
};

// Reads "https://host/org/repo//dir?ref=v1", "github.com/org/repo/dir", "git@host:org/repo.git/dir" and the like.
// Returns nothing for a local path, and for a directory that leads out of the repository.
std::optional<RemoteBase> parse_remote_base(std::string_view text);

}  // namespace skerry::kustomize
