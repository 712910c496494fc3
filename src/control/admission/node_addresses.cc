#include "control/admission/node_addresses.h"

#include <algorithm>

namespace skerry::admission {
namespace {

// These ranges are not routed on the internet, so every site may use them.
bool is_site_local(const IpAddress& ip) {
  constexpr const char* kRanges[] = {"10.0.0.0/8",    "172.16.0.0/12",  "192.168.0.0/16",
                                     "100.64.0.0/10", "169.254.0.0/16", "fc00::/7"};
  return std::ranges::any_of(kRanges, [&](const char* range) { return IpRange::parse(range)->contains(ip); });
}

bool names_other_site(const NodeAddresses& claimant, const NodeAddresses& holder) {
  return claimant.zone != holder.zone || (!claimant.external.empty() && claimant.external != holder.external);
}

}  // namespace

NodeAddresses NodeAddresses::of(const Json& node) {
  NodeAddresses out;
  for (const Json& entry : json::list_of(json::find(node, "status"), "addresses")) {
    const auto ip = IpAddress::parse(json::str(entry, "address"));
    if (ip && json::str(entry, "type") == "InternalIP") out.internal.insert(*ip);
    if (ip && json::str(entry, "type") == "ExternalIP") out.external.insert(*ip);
  }
  const Json& labels = json::object_or_empty(json::find(node, {"metadata", "labels"}));
  out.zone = json::str(labels, "topology.kubernetes.io/zone");
  out.is_server = labels.contains("node-role.kubernetes.io/control-plane");
  std::string ready;
  for (const Json& condition : json::list_of(json::find(node, "status"), "conditions"))
    if (json::str(condition, "type") == "Ready") ready = json::str(condition, "status");
  out.is_live = out.is_server ? ready != "Unknown" : ready == "True";
  return out;
}

bool may_claim(const NodeAddresses& claimant, const IpAddress& ip, const NodeAddresses& holder) {
  if (!holder.is_live || !holder.has(ip)) return true;
  if (!is_site_local(ip) || claimant.external.contains(ip) || holder.external.contains(ip)) return false;
  return !holder.is_server || claimant.is_server || names_other_site(claimant, holder);
}

}  // namespace skerry::admission
