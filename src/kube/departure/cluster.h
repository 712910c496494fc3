// What the check of a departure (check.h) needs to know about a cluster. Pure.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "kube/api/object.h"
#include "kube/api/replication.h"
#include "lib/base/ip_address.h"

namespace skerry::departure {

struct Node {
  std::string name;
  bool ready = true, server = false;
  bool balances = true;  // No label excludes it from floating addresses.
  std::vector<IpAddress> addresses{};
  std::vector<std::string> backup_peers{};  // They store copies of its replicated volumes.
};

// A server or witness that counts for the quorum.
struct Voter {
  std::string name;
  bool reachable = true;
};

// A synchronous volume.
struct Volume {
  std::string name;
  std::string claim;  // "namespace/name". If it is empty, messages name the volume.
  api::replication::Record record;
  bool is_unconfirmed = false;  // The datastore was restored, and the copies have not confirmed the record.
};

struct FloatingAddress {
  IpAddress address;
  bool held_by_servers = false;
};

struct Cluster {
  std::vector<Node> nodes{};
  std::vector<Voter> voters{};  // Empty without Raft.
  std::vector<Volume> volumes{};
  std::vector<FloatingAddress> addresses{};
  // Conditions and records show a death only later. If this is set, a check calls it once for each node that it is
  // about to rely on.
  std::function<bool(const std::string& node)> responds{};
};

using Objects = std::vector<api::ObjectPtr>;

// A node without conditions counts as ready, because a node's mirror has none for the others.
std::vector<Node> nodes_in(const Objects& nodes);
// `members` is a server's answer to `skerry member list`, or null.
std::vector<Voter> voters_in(const Json& members);
std::vector<Volume> volumes_in(const Objects& persistent_volumes);
// The addresses of the ingress and of pools.
std::vector<FloatingAddress> addresses_in(const Objects& services);

}  // namespace skerry::departure
