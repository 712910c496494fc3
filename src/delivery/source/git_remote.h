// GitRemote: what is said to upload-pack, in version 2 of the protocol (gitprotocol-v2(5)), or in the original one
// (gitprotocol-pack(5)) where the server knows no other, as behind an sshd that passes on no variables.
#pragma once

#include <set>

#include "delivery/source/git_link.h"

namespace skerry::source {

struct GitRef {
  std::string name{};  // "refs/heads/main"; empty for a commit that was named by its id
  std::string id{};    // of a commit, or of an annotated tag
  std::string commit{};

  std::string revision() const;
};

class GitRemote {
 public:
  explicit GitRemote(GitLink& link) : link_(link) {}
  // First. However many references the repository has, one is held.
  Result<GitRef> find(const Origin& origin);
  // Then, once: `want` without its history, and as far as it differs from the commit `have` (empty: none).
  Status fetch(const std::string& want, const std::string& have, const Sink& pack);

 private:
  class Choice;
  Status greet(Choice& choice);
  Status list(Choice& choice);
  void note_capability(std::string_view capability);
  std::string command(const std::string& name) const;

  GitLink& link_;
  bool version_2_ = false;
  std::set<std::string> offered_;  // of the capabilities that we use
};

}  // namespace skerry::source
