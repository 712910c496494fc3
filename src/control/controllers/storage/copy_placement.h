// Which nodes get the copies of a synchronously replicated volume (kube/api/replication.h). Pure.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "kube/api/node_storage.h"
#include "kube/api/object.h"
#include "kube/api/replication.h"
#include "lib/base/ip_address.h"

namespace skerry::controllers {

// The parts of a Node that decide about copies. A heartbeat changes none of them.
struct CopyHost {
  static CopyHost of(const api::Object& node);
  bool operator==(const CopyHost&) const = default;

  std::string name{};
  bool capable = false, ready = false, schedulable = false, out_of_service = false;
  std::set<IpAddress> internal{}, external{};
  Json identity{};  // {metadata: {name, labels}}
  Json taints{};
  std::optional<int64_t> free_bytes{};
  api::node_storage::MountFailures mount_failures{};
  bool reports_copies = false;
};
// By name. A node that is missing is not in the cluster.
using CopyHosts = std::map<std::string, CopyHost>;

// Nodes with a zone label are at one site if it is equal. Nodes without one need InternalIPs in one /24 or /64, because
// a Node does not show its prefix length, and must not have different ExternalIPs.
bool is_same_site(const CopyHost& a, const CopyHost& b);

// Whether the pod's node selector, node affinity and tolerations admit the node.
bool admits_pod(const CopyHost& host, const Json& pod);

// The record as pods see it (kube/api/node_storage.h). It must not be stored.
api::replication::Record with_mount_failures(api::replication::Record record, const std::string& volume,
                                             const CopyHosts& hosts);

// Names a ready node with a copy that has less than `bytes` free, as in "node a has 5Mi free". Empty if there is none.
std::string lack_of_space(const api::replication::Record& record, const CopyHosts& hosts, int64_t bytes);

struct CopyPlacement {
  Json topologies{};                                 // The allowedTopologies of the class.
  Json pod{};                                        // A pod that uses the volume, or null.
  std::function<size_t(const std::string&)> load{};  // How many copies a node has.
  // The records of the pod's other synchronous volumes. It can move only to a node that has a copy of each.
  std::vector<api::replication::Record> other_volumes{};
  int64_t bytes = 0;  // The size of the volume.
};

// The eligible nodes that the record does not name, the best first. They are at the site of the record's copies. If
// none of those is in the cluster, they are at the site of the best node.
std::vector<const CopyHost*> spare_hosts(const api::replication::Record& record, const CopyHosts& hosts,
                                         const CopyPlacement& placement);

}  // namespace skerry::controllers
