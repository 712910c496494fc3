// Links: interfaces, addresses, routes, neighbours by rtnetlink(7).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ip_address.h"
#include "network/netlink.h"

namespace skerry::network {

struct LinkInfo {
  int index = 0;
  std::string name;
  int mtu = 0;
  int master = 0;
  std::string mac;        // "02:..."
  IpAddress vxlan_local;  // the address a VXLAN device is tied to, if any
};

class Links {
 public:
  static Result<Links> open(const std::string& netns_path = "");

  // Absent is no error.
  std::optional<LinkInfo> find(const std::string& name);
  std::vector<LinkInfo> all();
  Status add_bridge(const std::string& name, int mtu);
  // Both ends at once; the peer goes into the namespace of `peer_netns_fd` under `peer_name`.
  Status add_veth(const std::string& name, const std::string& peer_name, int peer_netns_fd, int mtu);
  // It sends from whatever address leads to the other end, so that it outlives a change of this machine's addresses.
  Status add_vxlan(const std::string& name, uint32_t vni, uint16_t port, int mtu, const std::string& mac);
  Status remove(const std::string& name);  // absent is fine
  Status set_up(int index);
  Status set_mac(int index, const std::string& mac);
  Status set_master(int index, int bridge_index);
  Status set_hairpin(int index);
  Status add_address(int index, const IpAddress& ip, int bits);  // there already is fine
  // Without a `gateway`: scope link. `onlink` where the gateway is not in a network of the link. Replaces.
  Status replace_route(const IpRange& to, const IpAddress& gateway, int index, bool onlink);
  Status remove_route(const IpRange& to, int index);
  Result<std::vector<IpRange>> routes(int index);  // IPv4's of the main table, by that link
  Status replace_neighbour(int index, const IpAddress& ip, const std::string& mac);
  Status remove_neighbour(int index, const IpAddress& ip);
  Status replace_fdb(int index, const std::string& mac, const IpAddress& remote_ip);
  Status remove_fdb(int index, const std::string& mac, const IpAddress& remote_ip);
  // The interface and, if there is one, the source address of what is sent there.
  struct Route {
    int index = 0;
    IpAddress source;
  };
  Result<Route> route_to(const IpAddress& to);

 private:
  explicit Links(Netlink nl) : nl_(std::move(nl)) {}
  Netlink nl_;
};

}  // namespace skerry::network
