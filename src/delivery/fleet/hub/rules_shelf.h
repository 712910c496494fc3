// RulesShelf: the SiteRules of all sites, each text once, in memory and as a file. For one thread at a time.
//
// The disk is not waited for: what is lost, its sites tell again. Where other hubs may lead, each text is also a
// Secret, so that the next leader renders the same bundles, also for sites that are offline.
#pragma once

#include <map>
#include <set>
#include <string>

#include "delivery/fleet/layout/site_profile.h"
#include "kube/client/client.h"
#include "lib/base/guarded.h"

namespace skerry::fleet {

class RulesShelf {
 public:
  using Rules = std::shared_ptr<const SiteRules>;
  // `shared` is null for a single hub.
  RulesShelf(std::string directory, client::Client* shared) : directory_(std::move(directory)), shared_(shared) {}

  Result<Rules> put(std::string text);
  Rules find(const std::string& digest);  // null: not there
  void sweep();                           // of what nobody else holds

  // These two are for any thread, and wait for the datastore.
  Status share(const SiteRules& rules);
  Status remove_shared_except(const std::set<std::string>& digests);

 private:
  Result<std::string> read(const std::string& digest) const;
  Result<Rules> shelve(std::string text);

  const std::string directory_;
  client::Client* const shared_;
  Guarded<std::set<std::string>> known_shared_;
  std::map<std::string, Rules> by_digest_;
  size_t bytes_ = 0;
};

}  // namespace skerry::fleet
