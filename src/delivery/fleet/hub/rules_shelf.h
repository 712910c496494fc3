// RulesShelf: the SiteRules of all sites, each text once, in memory and as a file. For one thread at a time.
//
// The disk is not waited for: what is lost, its sites tell again.
#pragma once

#include <map>
#include <string>

#include "delivery/fleet/layout/site_profile.h"

namespace skerry::fleet {

class RulesShelf {
 public:
  using Rules = std::shared_ptr<const SiteRules>;
  explicit RulesShelf(std::string directory) : directory_(std::move(directory)) {}

  Result<Rules> put(std::string text);
  Rules find(const std::string& digest);  // null: not there
  void sweep();                           // of what nobody else holds

 private:
  Result<Rules> shelve(std::string text);

  const std::string directory_;
  std::map<std::string, Rules> by_digest_;
  size_t bytes_ = 0;
};

}  // namespace skerry::fleet
