// Declarations: the sites, machines and settings that one commit declares (docs/fleet/enrollment.md). A value.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "delivery/fleet/layout/site_profile.h"
#include "kube/api/selector.h"

namespace skerry::fleet {

// The application that has a site's NodeSettings.
inline constexpr char kSettingsApplication[] = "skerry-node-settings";

struct DeclaredMachine {
  // Empty if it has no identifier, so that only a person can fill its place.
  std::string identifiers() const;

  std::string name{};
  bool is_server = true;
  std::string serial{}, mac{}, tpm{}, fingerprint{};  // in canonical form
  Json settings{};
};

struct DeclaredSite {
  std::map<std::string, std::string> labels{};
  std::string time_zone{};
  std::vector<DeclaredMachine> machines{};
  Json settings{};
};

struct Declarations {
  struct Group {
    api::LabelSelector sites{};
    Json settings{};
  };

  // Adds an entry of the fleet file's `sites`, or a row of the machines file in that form. Entries for one site must
  // agree.
  Status add_site(const std::string& name, const Json& entry);
  Status add_group(api::LabelSelector selector, const Json& settings);

  const DeclaredSite* site(const std::string& name) const;
  const DeclaredMachine* machine(const std::string& site_name, const std::string& name) const;
  // With the labels of this commit in place of those of the newest, so that they roll out and roll back with it.
  SiteProfile with_labels(SiteProfile profile) const;
  // The spec of the site's NodeSettings, or null if it has no settings. `profile` is from with_labels().
  Json node_settings(const SiteProfile& profile) const;

  std::map<std::string, DeclaredSite> sites{};
  std::vector<Group> groups{};
  std::map<std::string, std::string> owners{};  // SITE/NAME, by each identifier
  std::vector<std::string> notes{};             // for the Fleet's status
};
using DeclarationsPtr = std::shared_ptr<const Declarations>;

// In lower case. A number loses its leading zeros, as it does in a spreadsheet.
std::string canonical_serial(std::string_view text);
// "02:00:00:aa:bb:cc" for any usual notation, or "".
std::string canonical_mac(std::string_view text);

// A Site's spec.declaredLabels has the keys of the labels that come from Git, each with the value that it replaces.
// Returns the labels without Git's.
api::Labels undeclared_labels(const api::Labels& labels, const Json& spec);

}  // namespace skerry::fleet
