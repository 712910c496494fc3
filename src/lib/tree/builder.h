// Builder: makes a tree of what comes from outside, within bounds, and turns its links into copies.
#pragma once

#include "lib/tree/store.h"

namespace skerry::tree {

class Builder {
 public:
  // Without a store the contents are held in memory.
  Builder(Store* store, const Bounds& bounds);

  // Invalid for a path that is not is_path(); RequestEntityTooLarge beyond the bounds.
  Status add(const std::string& path, std::string content);
  Status add(File stored);
  // `target` is relative to the link's folder. One that leads nowhere, out of the tree or above itself is left out.
  Status link(const std::string& path, std::string_view target);
  // For what gives no file but takes time or memory: a folder.
  Status count(std::string_view path, uint64_t bytes = 0);

  Result<Tree> finish();

 private:
  Status copy(const std::string& from, const std::string& to);

  Store* const store_;
  const Bounds bounds_;
  const Store::Hold hold_;
  const std::shared_ptr<class MemoryContents> memory_;
  std::map<std::string, File> files_;  // whose paths are only in the keys
  std::map<std::string, std::string> links_;
  uint64_t entries_ = 0, bytes_ = 0, path_bytes_ = 0;
};

class MemoryContents final : public Contents {
 public:
  Digest put(std::string content);  // before anybody reads
  Result<std::string> get(const Digest& digest) const override;

 private:
  std::map<Digest, std::string> by_digest_;
};

}  // namespace skerry::tree
