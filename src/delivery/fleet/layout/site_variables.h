// SiteVariables: what ${site.name}, ${site.labels.x} and ${values.x} are for one site.
#pragma once

#include <set>

#include "delivery/fleet/layout/fleet_file.h"
#include "delivery/fleet/layout/site_profile.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {

using VariableNames = std::set<std::string>;

// Adds those that `value` refers to.
void collect_site_variables(const Json& value, VariableNames& names);

// The site's own file that was parsed last.
struct LastValuesFile {
  tree::Digest digest{};
  std::shared_ptr<const Json> values{};
};

class SiteVariables {
 public:
  // `file` outlives it.
  static Result<SiteVariables> read(const FleetFile& file, const tree::Tree& commit, const SiteProfile& site,
                                    LastValuesFile& last);

  bool is_of(const SiteProfile& site) const { return site.name == name_ && site.labels == labels_; }
  // For render::Recipe::variables: these and no others.
  Json pick(const VariableNames& names) const;
  // A text that is the same exactly if their values are.
  std::string fingerprint(const VariableNames& names) const;

 private:
  Json value_of(std::string_view name) const;

  std::string name_;
  api::Labels labels_;
  std::vector<const Json*> layers_;                   // the later wins
  std::shared_ptr<const Json> own_;                   // the last layer, from the site's own file
  mutable std::map<std::string, std::string> texts_;  // of variables, which many applications use
};

}  // namespace skerry::fleet
