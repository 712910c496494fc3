// Store: contents and trees on disk, by their digests, compressed. What a named root reaches stays; the rest is
// collected.
//
// After a power cut a root is as it was before or after set_root(), with all its files. Whatever has() is whole, and
// get() checks it. What is there already is not written again. Thread-safe; one process at a time.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/os/fd.h"
#include "lib/tree/tree.h"

namespace skerry::tree {

class Store {
 public:
  // Does not touch the disk before it is used. Its trees may outlive it.
  explicit Store(std::string directory);
  Store(const Store&) = delete;

  // While it lives, collect() spares whatever is put() or found by has(). For the time until set_root().
  using Hold = std::shared_ptr<const void>;
  [[nodiscard]] Hold hold();

  Result<Digest> put(std::string_view content);
  bool has(const Digest& digest);
  Result<std::string> get(const Digest& digest) const;  // NotFound, also for what is damaged (which is removed)
  Result<std::string> get_compressed(const Digest& digest) const;  // as it lies there: zlib (RFC 1950), unchecked

  // Of contents that were put. A tree of the store is spared by collect() while it, or a subtree of it, lives.
  Tree tree(std::vector<File> files);
  // Copies what is missing of any tree, and its listing: after this load(tree.digest()) finds it.
  Result<Tree> add(const Tree& tree);
  Result<Tree> load(const Digest& digest);

  struct Root {
    Digest digest{};     // of the tree
    std::string note{};  // whatever its owner wants to know of it
  };
  // add()s the tree; all is on disk when this returns. `name`: any one line, "sources/default/shop".
  Status set_root(const std::string& name, const Tree& tree, std::string_view note = "");
  Result<Root> root(const std::string& name) const;  // NotFound
  Status remove_root(const std::string& name);       // fine if there is none
  Result<std::vector<std::string>> roots(std::string_view prefix = "") const;

  // Removes what no root, living tree or hold needs. Takes as long as listing the store.
  Status collect();

  // How often get() has found something damaged: who can fetch it again looks when this has grown.
  uint64_t losses() const;

  // An error when the disk is nearly full: the last of it is the database's. put() asks by itself.
  Status check_room() const;
  // A file without a name on the store's disk, for what is too large for memory. An encrypted store keeps it in memory.
  Result<os::Fd> scratch();

 private:
  class Disk;
  std::shared_ptr<Disk> disk_;
};

}  // namespace skerry::tree
