// A node's plan as two tables of nftables. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "net/podnet/nftables.h"
#include "net/policy/mesh_rules.h"
#include "net/policy/plan.h"

namespace skerry::policy {

struct NodeWiring {
  std::string instance;
  std::vector<IpRange> ranges;  // of this node's pods
  uint16_t dns_port = 0;        // at the bridge's addresses
  std::map<const Party*, std::string> veths{};
  bool bridged_is_filtered = true;  // else an isolated pod and its neighbours do not reach each other at all
  bool has_conventional_veths = false;
  // Null without a mesh. With one, every pod may connect to the proxy, which then applies its egress filter.
  const MeshWiring* mesh = nullptr;
};

// Every packet is judged by its connection's ends and port, in both directions and however old the connection is:
// what is no longer allowed stops at once, and no entry of conntrack has to be deleted. Of an empty plan
// there remains what guards the tunnel and the pods' range, and keeps conntrack at work.
network::Table connection_table(const std::vector<PodPlan>& plan, const NodeWiring& wiring);

// That one believes addresses. This one makes them true: a pod speaks under its own alone, and an isolated one is
// reached at its own alone. A pod that is not in the plan is mute.
network::Table bridge_table(const std::vector<PodPlan>& plan, const NodeWiring& wiring);

}  // namespace skerry::policy
