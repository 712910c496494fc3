// BetweenNodes: the tunnel devices, routes and neighbours by which pods' packets reach other nodes.
//
// It looks at what the kernel has and changes only what differs: the same call sets up, follows the cluster, mends,
// takes over from an earlier run without losing a packet, and clears away another backend. Not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "net/podnet/links.h"
#include "net/podnet/path_mtu.h"
#include "net/podnet/tunnels.h"
#include "net/podnet/wireguard.h"

namespace skerry::network {

inline constexpr uint16_t kVxlanPort = 8472;

struct Ways {
  Backend backend = Backend::kVxlan;
  TunnelRanges ranges;
  std::vector<IpAddress> own;  // this machine's
  std::string zone, private_key;
  std::vector<Tunnel> tunnels;
};

// What is left for pods of packets of `mtu` bytes on a way by `backend`, over IPv4 or IPv6.
int mtu_inside(int mtu, Backend backend, bool over_v4, const TunnelRanges& ranges);

class BetweenNodes {
 public:
  // `path_mtu`: no way carries more; 0: unknown.
  BetweenNodes(std::string instance, int path_mtu, Links& links)
      : instance_(std::move(instance)), path_mtu_(path_mtu), links_(links) {}

  // Goes on after an error, and gives the first. `links`: all that there are.
  Status apply(Ways ways, const std::vector<LinkInfo>& links);
  int again_ms() const { return again_ms_; }  // when apply() is due though nothing has changed; 0: never

 private:
  struct Way;
  struct Wanted;
  std::vector<Way> find_ways(const Ways& ways, const std::vector<LinkInfo>& links);
  Status lead(const Ways& ways, const std::string& device, const std::vector<Way>& all, Wanted& wanted);
  Result<int> open_device(const Ways& ways, const std::string& name, int mtu);
  Status set_neighbours(const Wanted& wanted, bool forwarding);
  Status set_routes(const Ways& ways, const Wanted& wanted);

  const std::string instance_;
  const int path_mtu_;
  Links& links_;
  WireGuard wireguard_;
  PathMtu paths_;
  int again_ms_ = 0;
};

// The entry of `links` with that index; null: none.
const LinkInfo* link_numbered(const std::vector<LinkInfo>& links, int index);

}  // namespace skerry::network
