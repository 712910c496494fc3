// GitObjects: the objects of one commit, by git's ids. Their contents lie in the tree store, where a blob and the file
// that it becomes are one and the same; between fetches the table itself is kept as a tree, with the paths "ID.type".
#pragma once

#include "delivery/source/job.h"
#include "lib/tree/builder.h"

namespace skerry::source {

enum class GitType { kCommit = 1, kTree, kBlob, kTag };  // as packs number them

bool is_git_id(std::string_view text);  // SHA-1 or SHA-256, in hex
// Of a commit or a tag.
std::string git_header(std::string_view object, std::string_view name);

class GitObjects {
 public:
  struct Object {
    tree::Digest digest{};
    uint32_t size = 0;
    GitType type = GitType::kBlob;
    bool used = false;
    bool of_submodule = false;  // set for commits only
  };
  // A submodule's entry in a tree.
  struct Gitlink {
    std::string repository{};  // the directory of the repository that has it: empty, or with a final slash
    std::string path{};        // from there
    std::string commit{};
    std::string gitmodules{};  // the id of that repository's .gitmodules; empty if it has none
  };
  struct Submodule {
    bool is_fetched = false;
    std::string failure{};  // for its placeholder (lib/tree/missing.h). With neither field, it is left out.
  };
  // Adds the objects of the submodule's commit.
  using FetchSubmodule = std::function<Result<Submodule>(const Gitlink&)>;

  // `id_digits`: 40 or 64.
  GitObjects(const Job& job, size_t id_digits, const tree::Tree& kept);

  size_t id_bytes() const { return id_digits_ / 2; }
  const Object* find(const std::string& id) const;
  std::string any_commit() const;  // not of a submodule; empty: none
  Result<const Object*> add(GitType type, std::string_view content);

  // Gone if an object is missing.
  Result<std::string> read(const std::string& id, GitType type);
  Result<tree::Tree> files_of(const std::string& tree_id, const FetchSubmodule& fetch_submodule = nullptr);
  // What these two have needed. Leaves nothing.
  tree::Tree take_used();

 private:
  Result<const Object*> use(const std::string& id, GitType type);
  // Adds the files of one repository below `directory`, and returns its submodules.
  Result<std::vector<Gitlink>> add_files(tree::Builder& builder, const std::string& directory,
                                         const std::string& tree_id);
  Status add_placeholders(tree::Builder& builder, const Gitlink& link, const std::string& failure);

  const Job& job_;
  const size_t id_digits_;
  const std::shared_ptr<const tree::Contents> kept_;  // so that it is not collected
  std::map<std::string, Object> objects_;
  std::multimap<std::string, std::string> symlinks_;  // their paths by their targets
  uint64_t added_bytes_ = 0;
};

// Adds the objects of a pack, which may be thin: its deltas may build on objects that are there. Holds one object, its
// base and its delta in memory at a time.
Status read_pack(const Job& job, int fd, GitObjects& objects);
Result<std::string> apply_delta(std::string_view base, std::string_view delta, size_t bound);

}  // namespace skerry::source
