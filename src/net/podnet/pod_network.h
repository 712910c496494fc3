// PodNetwork: addresses and links of the pods of one node: a bridge, a veth per pod, and ways to the other nodes. What
// somebody else deletes or changes of it is put back.
//
// Everything it names derives from an instance name, so that several nodes may live on one machine. State (which pod
// has which address) is kept on disk, so that a restart neither changes nor leaks addresses.
// Thread-safe, blocking (netlink, in-process; no `ip` program needed).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "lib/base/ip_address.h"
#include "lib/base/result.h"
#include "net/podnet/tunnels.h"

namespace skerry::network {

struct PodNetworkConfig {
  std::string instance;   // short, [a-z0-9]; names links "sk<instance>br", ...
  std::string state_dir;  // addresses are remembered here
  // This node's: "10.42.0.0/24", or one of each family with a comma. The bridge has the first address.
  std::string pod_cidr;
  // One of each family that the cluster has, the primary first.
  std::vector<IpRange> cluster_cidrs;  // all pods: 10.42.0.0/16 (not masqueraded)
  std::vector<IpRange> service_cidrs;  // 10.43.0.0/16
  int path_mtu = 0;                    // the most that the network below carries; 0: what links and routers say
  bool adds_firewall_rules = true;
  bool has_conventional_veths = false;  // See names.h.
};

struct HostPort {
  std::string protocol;  // "TCP", "UDP", "SCTP"
  uint16_t host_port = 0, container_port = 0;
  std::string host_ip;  // empty: any
};

struct PodFacts {
  std::string ns, name;
  std::vector<HostPort> ports;
  bool manages_network = false;  // It can have routes or firewall rules of its own (own_routes.h).
};

class PodNetwork {
 public:
  static Result<std::unique_ptr<PodNetwork>> create(const PodNetworkConfig& config);
  virtual ~PodNetwork() = default;

  // Before attach(), for a network that has to know more of a pod than its uid.
  virtual void describe(const std::string& /*pod_uid*/, PodFacts) {}
  // Other nodes know the pod by this address. If it is free, and the pod has none, attach() will give it that.
  virtual void known_as(const std::string& /*pod_uid*/, const IpAddress&) {}
  // Gives the namespace at netns_path an address of each family (the same again for the same pod) and default routes.
  // Idempotent.
  virtual Result<std::vector<std::string>> attach(const std::string& pod_uid, const std::string& netns_path) = 0;
  // Frees link and address; fine if there is none.
  virtual Status detach(const std::string& pod_uid) = 0;
  // `pod_ip`: one, or one of each family with a comma.
  virtual Status set_host_ports(const std::string& pod_uid, const std::string& pod_ip,
                                const std::vector<HostPort>& ports) = 0;
  // Forgets every pod but these (after a crash).
  virtual Status retain(const std::vector<std::string>& pod_uids) = 0;
  // What plan_tunnels() refuses gets no packet. What fails is tried again by itself.
  virtual Status set_nodes(const Nodes& nodes) = 0;
  // TCP ports of this process that the host's firewall is to admit. Does not block.
  virtual void admit_ports(const std::set<uint16_t>&) {}
  // Why the network is not as it should be; empty: it is.
  virtual std::string trouble() const { return ""; }
  // Whether CNI plugins provide it. Secondary networks are then their job too.
  virtual bool is_external() const { return false; }
  virtual bool takes_pods() const { return true; }  // else trouble() says why not
  // The namespaces of attached pods by their cookie (SO_NETNS_COOKIE), for the service proxy. The handler hears at once
  // of those there are, then of changes; on the caller's thread of attach and detach. One handler.
  virtual void on_namespace(std::function<void(uint64_t cookie, bool added)> handler) = 0;
  virtual std::string bridge_address() const = 0;  // "10.42.0.1"; of the primary family
};

// The cookie of a network namespace ("" is the caller's); 0 where the kernel does not tell.
uint64_t netns_cookie(const std::string& netns_path);

// Removes every link, route and nftables table of `instance`; works without a PodNetwork.
Status remove_all(const std::string& instance);

}  // namespace skerry::network
