// CommitStore: the hub's commits, and what was fetched for each, on disk and at the other hubs. Thread-safe.
//
// A commit is the root REVISION, whose note is the path of its fleet file. Its parts are the roots REVISION+PART.
// A snapshot has none of them, so the ConfigMap hub-versions-REVISION says to what each range and branch was resolved.
#pragma once

#include <set>
#include <string>

#include "delivery/fleet/replication/shared_trees.h"
#include "lib/tree/store.h"

namespace skerry::fleet {

class CommitStore {
 public:
  // `shared` is null for a single hub, and `client` in unit tests. Both outlive it.
  explicit CommitStore(std::string directory, SharedTrees* shared = nullptr, client::Client* client = nullptr)
      : trees_(std::move(directory)), shared_(shared), client_(client) {}

  struct Entry {
    tree::Tree files{};
    std::string note{};
  };
  static constexpr size_t kPartKeyLength = 32;  // Other records of a revision have shorter names.
  static std::string part_name(const std::string& revision, const std::string& part) { return revision + "+" + part; }

  Status put(const std::string& name, const Entry& entry);
  Result<Entry> get(const std::string& name);  // NotFound only if no hub has it
  // Also NotFound if one of its files is lost, so that it is fetched again.
  Result<Entry> get_complete(const std::string& name);
  Status keep_only(const std::set<std::string>& revisions);

  Status record_version(const std::string& revision, const std::string& part, const std::string& version);
  Result<std::string> recorded_version(const std::string& revision, const std::string& part);  // empty: none
  // Whether it has used a branch, a tag or a range of versions. True if that is unknown.
  bool has_movable_parts(const std::string& revision);

 private:
  Status share(const std::string& name, const Entry& entry);
  Status keep_versions(const std::set<std::string>& revisions);

  tree::Store trees_;
  SharedTrees* const shared_;
  client::Client* const client_;
  Mutex writing_;  // Keeps keep_only() from removing a part that was added after it listed them.
};

}  // namespace skerry::fleet
