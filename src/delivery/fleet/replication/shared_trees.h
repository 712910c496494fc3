// SharedTrees: named trees in the cluster's datastore, for the server that leads next. Thread-safe.
//
// A tree is its listing followed by its files. That stream is cut into chunks by content, so that similar trees share
// most of them. Each chunk is a Secret in kube-system, and so is each root, which is written last.
#pragma once

#include <map>
#include <set>
#include <string>

#include "kube/client/client.h"
#include "lib/base/thread.h"
#include "lib/tree/store.h"

namespace skerry::fleet {

class SharedTrees {
 public:
  static constexpr size_t kMaxTreeBytes = 64 << 20;

  // `scope` is a short DNS label that separates the trees of different users.
  SharedTrees(client::Client& client, std::string scope) : client_(client), scope_(std::move(scope)) {}

  // Writes nothing if the root is there already. RequestEntityTooLarge beyond kMaxTreeBytes.
  Status put(const std::string& name, const tree::Tree& tree, const std::string& note);
  // Copies a root with its files to `store`. NotFound if there is none.
  Status copy_to(tree::Store& store, const std::string& name);
  Result<std::map<std::string, tree::Store::Root>> roots();
  // Removes all other roots, and the chunks that only they have.
  Status keep_only(const std::set<std::string>& names);

 private:
  std::string root_secret(const std::string& name) const;
  std::string chunk_secret(const std::string& id) const;
  Json new_secret(const std::string& name, const char* part) const;
  Result<api::List> list(const char* part);
  Result<std::string> put_chunks(const tree::Tree& tree);

  client::Client& client_;
  const std::string scope_;
  Mutex writing_;  // Keeps keep_only() from removing the chunks of a root that is still being written.
};

}  // namespace skerry::fleet
