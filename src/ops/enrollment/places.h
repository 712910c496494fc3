// The rules by which a machine gets a place, which is a node name in a site. Pure.
//
// `identifiers` is Facts::identifiers() or a Machine's spec. `site` is a Site, and `holder` the place's Machine or
// null.
#pragma once

#include <string>
#include <vector>

#include "delivery/fleet/layout/declarations.h"
#include "kube/api/gvr.h"

namespace skerry::enrollment {

inline api::Gvr machines_gvr() { return {"skerry.io", "v1", "machines"}; }

struct Place {
  static Place parse(std::string_view text);  // "SITE/NODE", or "SITE" without a node
  static Place of_machine(const Json& machine) {
    return {json::str(machine, {"spec", "site"}), json::str(machine, {"spec", "node"})};
  }
  std::string str() const { return site + "/" + node; }
  std::string machine_name() const { return site + "." + node; }

  std::string site{}, node{};
};

// Whether the machine has every identifier of the entry, and there is one.
bool matches(const fleet::DeclaredMachine& entry, const Json& identifiers);
// The one place whose entry it matches. The error says why there is none.
Result<Place> declared_place(const fleet::Declarations& declarations, const Json& identifiers);
// Anyone can claim a serial number or a MAC address.
inline bool needs_token(const fleet::DeclaredMachine& entry) { return entry.tpm.empty() && entry.fingerprint.empty(); }

fleet::SiteProfile profile_of(const Json& site);
// Unknown counts as connected.
bool may_be_connected(const Json& site);
// The node's entry in the site's last report, or null.
const Json& reported_node(const Json& site, const std::string& node);
// Whether the Machine has been sent an assignment for the site's present cluster.
bool is_in_cluster(const Json& machine, const Json& site);
// False if the hub knows that no machine works in that place, or has lost the site.
bool may_be_running(const Json& site, const Json& holder, const std::string& node);
// Whether the site's cluster has no other node or server. `machines` are those of the site.
bool is_only_machine(const Json& site, const std::vector<Json>& machines, const std::string& node);
// Ready, NotReady, Asleep, Joining, Approved, Removed, Enrolled, Unmanaged, or the state of a disconnected site.
std::string state_of_machine(const Json& machine, const Json& site);
// Names the declared machines that are not part of the site's cluster, or is empty. `machines` are those of the site.
std::string describe_missing(const fleet::DeclaredSite& declared, const Json& site, const std::vector<Json>& machines);

}  // namespace skerry::enrollment
