// The nftables rules that send the mesh's connections through the node's proxy. They are part of the connection table,
// so that a release without a mesh removes them. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "kube/api/object.h"
#include "net/podnet/nftables.h"
#include "net/policy/mesh_state.h"

namespace skerry::policy {

// Cluster IPs. Those in the Service ranges are proxied unless they are exempt, so a new Service is never reached in
// plain text.
struct MeshServices {
  std::set<IpAddress> exempt{}, proxied_outside_ranges{};

  static MeshServices of(const std::vector<api::ObjectPtr>& services, const std::vector<IpRange>& service_ranges,
                         const std::vector<IpAddress>& dns);
};

struct MeshWiring {
  MeshState state{};
  MeshServices services{};
  std::set<std::string> redirected{};  // the namespaces that the proxy is ready for
};

void add_mesh_rules(network::Table& table, const std::string& bridge, const MeshWiring& mesh);

}  // namespace skerry::policy
