// RemoteCache: the trees that the files of a Source refer to, such as the dependencies of its charts. They are on disk
// as long as the Source, so a site without an uplink can render again. Thread-safe.
//
// A tree is the root "sources/KEY/remotes/DIGEST" of the tree store.
#pragma once

#include <functional>
#include <string>

#include "delivery/source/source.h"

namespace skerry::gitops {

// Whether it names a commit, a digest or an exact version.
bool names_one_revision(const source::Origin& origin);
// Whether a fetch has failed because its server is unreachable.
bool is_outage(const Error& error);

class RemoteCache {
 public:
  // `owner`: the uid of the Source. The least recently used trees are removed beyond `most_bytes`.
  RemoteCache(tree::Store& store, const Clock& clock, const std::string& source_key, std::string owner,
              uint64_t most_bytes);

  // An exact version or a commit that is cached is not fetched again. For a range or a branch, the cached tree is the
  // result while `fetch` fails.
  using Fetch = std::function<Result<source::Fetched>(const source::Memo&)>;
  Result<tree::Tree> get(const source::Origin& origin, const Fetch& fetch);

  static Status remove_all(tree::Store& store, const std::string& source_key);

 private:
  Status evict(const std::string& spared);

  tree::Store& store_;
  const Clock& clock_;
  const std::string prefix_, owner_;
  const uint64_t most_bytes_;
};

}  // namespace skerry::gitops
