// Links: interfaces, addresses, routes, neighbours by rtnetlink(7).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lib/base/ip_address.h"
#include "net/podnet/netlink.h"

namespace skerry::network {

struct LinkInfo {
  int index = 0;
  std::string name;
  int mtu = 0;
  int master = 0;
  std::string mac;        // "02:..."
  IpAddress vxlan_local;  // the address a VXLAN device is tied to, if any
  bool up = false;
};
LinkInfo parse_link(std::string_view payload);  // of RTM_NEWLINK

// Stands for Skerry in the routes it makes; `ip route` prints "proto 83".
inline constexpr uint8_t kOwnRoutes = 83;

struct RouteEntry {
  IpRange to;
  IpAddress gateway;
  int index = 0;
  int mtu = 0;  // 0: the link's
  uint8_t protocol = kOwnRoutes;
  friend auto operator<=>(const RouteEntry&, const RouteEntry&) = default;
};

// Of RTM_NEWROUTE. Nothing unless the route is in the main table.
std::optional<RouteEntry> parse_main_route(std::string_view payload);

// Of ARP or NDP; or of a VXLAN device: frames for `mac` go to the machine `ip`.
struct Neighbour {
  int index = 0;
  IpAddress ip;
  std::string mac;
  friend auto operator<=>(const Neighbour&, const Neighbour&) = default;
};

struct LinkAddress {
  int index = 0;
  IpRange range;          // the address, with the prefix length of its subnet
  bool floating = false;  // a single address with a metric, as load balancers add those of their pools
};

class Links {
 public:
  static Result<Links> open(const std::string& netns_path = "");

  // Absent is no error.
  std::optional<LinkInfo> find(const std::string& name);
  std::vector<LinkInfo> all();
  // A link that is created with a `mac` keeps it. Without one, systemd-udevd replaces the kernel's random address, and
  // a bridge takes the lowest address of its ports.
  Status add_bridge(const std::string& name, int mtu, const std::string& mac = "");
  // Passes the bridge's IP packets to netfilter, whatever the sysctls say for other bridges. Needs br_netfilter.
  Status filter_bridge(const std::string& name);
  // Both ends at once; the peer goes into the namespace of `peer_netns_fd` under `peer_name`.
  Status add_veth(const std::string& name, const std::string& peer_name, int peer_netns_fd, int mtu,
                  const std::string& mac = "");
  // It sends from `local`, or for 0.0.0.0 and :: from whatever leads to the other end; to machines of that family.
  Status add_vxlan(const std::string& name, uint32_t vni, uint16_t port, int mtu, const std::string& mac,
                   const IpAddress& local = IpAddress::v4(0));
  Status add_wireguard(const std::string& name, int mtu);
  Status remove(const std::string& name);  // absent is fine
  Status set_up(int index);
  Status set_mac(int index, const std::string& mac);
  Status set_master(int index, int bridge_index);
  Status set_hairpin(int index);
  Status set_mtu(int index, int mtu);
  // There already is fine. One of IPv6 can be used at once: nobody is asked whether he has it too.
  Status add_address(int index, const IpAddress& ip, int bits);
  Status remove_address(int index, const IpAddress& ip, int bits);  // absent is fine
  // Also removes the link's route to the network of that address, which the kernel leaves if it did not add it.
  Status remove_address_and_route(int index, const IpRange& address);
  Result<std::vector<LinkAddress>> own_addresses();          // never the peer of a point-to-point link
  Result<std::vector<std::pair<int, IpRange>>> addresses();  // of all links, by index
  // Without a gateway: scope link. `onlink` where the gateway is not in a network of the link. Replaces.
  Status replace_route(const RouteEntry& route, bool onlink = false);
  Status remove_route(const RouteEntry& route);
  // Delivers packets for the address to this machine although no interface has it, or stops that. Idempotent.
  Status set_local_route(const IpAddress& address, bool present);
  Result<std::vector<RouteEntry>> routes();  // of the main table
  // Those that were put there for good: of ARP and NDP, or the `forwarding` entries of VXLAN devices.
  Result<std::vector<Neighbour>> neighbours(bool forwarding);
  Status replace_neighbour(int index, const IpAddress& ip, const std::string& mac);
  Status remove_neighbour(int index, const IpAddress& ip);
  Status replace_fdb(int index, const std::string& mac, const IpAddress& remote_ip);
  Status remove_fdb(int index, const std::string& mac, const IpAddress& remote_ip);
  // The interface and, if there is one, the source address of what is sent there.
  struct Route {
    int index = 0;
    IpAddress source, gateway;
    int mtu = 0;  // where the route says one, or a router on the way has lately
  };
  Result<Route> route_to(const IpAddress& to);

 private:
  explicit Links(Netlink nl) : nl_(std::move(nl)) {}
  Netlink nl_;
};

}  // namespace skerry::network
