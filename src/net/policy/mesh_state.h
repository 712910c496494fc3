// MeshState: what a node's proxy must know to carry the mesh's connections. The proxy connects from the node, which the
// kernel never judges, so it applies the same filters itself. Pure.
//
// A draining proxy of an earlier release also receives its JSON, so fields can be added but not changed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "net/policy/plan.h"

namespace skerry::policy {

// One TCP connection, by its real ends.
struct Flow {
  IpAddress from{}, to{};
  uint16_t port = 0;
  std::string identity{};  // of the client, "namespace/service account"; empty for the ingress
  std::string peer_key{};  // of the other node, if it goes through a tunnel
};

struct MeshState {
  struct LocalPod {
    std::string identity{};                                  // empty outside the mesh
    std::array<std::shared_ptr<const Filter>, 2> filters{};  // as in PodPlan
    bool is_in_mesh_namespace = false;                       // also if it has opted out
  };
  struct Peer {
    IpRange range{};  // of its pods
    std::string key{};
  };

  std::set<std::string> namespaces{};
  std::vector<IpRange> own_ranges{}, pod_ranges{}, service_ranges{};
  std::map<IpAddress, LocalPod> local_pods{};      // all of them
  std::map<IpAddress, std::string> remote_pods{};  // the identities of those in the mesh
  std::vector<Peer> peers{};                       // the other nodes, the oldest first
  Addresses vacant{};                              // of the pod ranges, where no pod is known

  void add_local_pods(const std::vector<PodPlan>& plan);

  // The node whose range has this address, or null.
  const Peer* peer_of(const IpAddress& address) const;
  // Whether only a tunnel may lead there: it is in the pod ranges, and is not an address of this node or of its pods,
  // nor one of another node itself.
  bool is_remote_pod(const IpAddress& address) const;
  bool is_member(const IpAddress& address) const;  // a pod of the mesh, on any node
  // By the egress filter of its client and the ingress filter of its server, as far as they are on this node.
  bool allows(const Flow& flow) const;
  // For an open connection. What a pod has sent before it ended is still delivered, although the filters have
  // forgotten that pod.
  bool lets_continue(const Flow& flow) const;
  // Whether a flow from another node may be allowed after an update, because one of its ends is not known yet.
  bool lacks_an_end_of(const Flow& flow) const;

  bool has_key_for(const Flow& flow) const;  // true without a tunnel

  Json json() const;
  static MeshState from_json(const Json& state);
};

// The node's own address in one of its pod ranges, on which its proxy accepts the mesh's connections.
inline IpAddress bridge_address_in(const IpRange& range) { return range.first().plus(1); }

}  // namespace skerry::policy
