#include "net/podnet/links.h"

#include <linux/if_link.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <sys/socket.h>

#include <cstdio>

#include "lib/base/strings.h"

namespace skerry::network {
namespace {

constexpr uint16_t kCreate = NLM_F_CREATE | NLM_F_EXCL;
constexpr uint16_t kReplace = NLM_F_CREATE | NLM_F_REPLACE;

std::string mac_bytes(const std::string& text) {
  unsigned b[6] = {};
  if (std::sscanf(text.c_str(), "%x:%x:%x:%x:%x:%x", &b[0], &b[1], &b[2], &b[3], &b[4], &b[5]) != 6) return {};
  std::string out;
  for (unsigned v : b) out += static_cast<char>(v);
  return out;
}

Message& ip(Message& m, uint16_t type, const IpAddress& address) {
  const std::string bytes = address.bytes();
  return m.attr(type, bytes.data(), bytes.size());
}

unsigned char family_of(const IpAddress& address) { return address.is_v4() ? AF_INET : AF_INET6; }

ifinfomsg link_head(int index = 0, unsigned flags = 0, unsigned change = 0, unsigned char family = AF_UNSPEC) {
  ifinfomsg i{};
  i.ifi_family = family;
  i.ifi_index = index;
  i.ifi_flags = flags;
  i.ifi_change = change;
  return i;
}

std::string mac_text(std::string_view bytes) {
  if (bytes.size() != 6) return "";
  char text[24];
  auto b = [&](size_t i) { return static_cast<unsigned char>(bytes[i]); };
  std::snprintf(text, sizeof text, "%02x:%02x:%02x:%02x:%02x:%02x", b(0), b(1), b(2), b(3), b(4), b(5));
  return text;
}

struct ParsedRoute {
  RouteEntry entry;
  IpAddress source;
  bool listed = false;  // in the main table, and not merely remembered
};

ParsedRoute parse_route(std::string_view payload) {
  ParsedRoute out;
  const auto head = read_as<rtmsg>(payload);
  if (head.rtm_family != AF_INET && head.rtm_family != AF_INET6) return out;
  out.listed = head.rtm_table == RT_TABLE_MAIN && (head.rtm_flags & RTM_F_CLONED) == 0;
  out.entry.to = {IpAddress::from_bytes(std::string(head.rtm_family == AF_INET ? 4 : 16, '\0')), head.rtm_dst_len};
  out.entry.protocol = head.rtm_protocol;
  each_attr(payload.substr(sizeof head), [&](uint16_t type, std::string_view v) {
    if (type == RTA_OIF) out.entry.index = read_as<int>(v);
    if (type == RTA_DST) out.entry.to.address = IpAddress::from_bytes(v);
    if (type == RTA_GATEWAY) out.entry.gateway = IpAddress::from_bytes(v);
    if (type == RTA_PREFSRC) out.source = IpAddress::from_bytes(v);
    if (type == RTA_METRICS)
      each_attr(v, [&](uint16_t metric, std::string_view value) {
        if (metric == RTAX_MTU) out.entry.mtu = read_as<int>(value);
      });
  });
  return out;
}

}  // namespace

LinkInfo parse_link(std::string_view payload) {
  LinkInfo out;
  if (payload.size() < sizeof(ifinfomsg)) return out;
  ifinfomsg head;
  std::memcpy(&head, payload.data(), sizeof head);
  out.index = head.ifi_index;
  out.up = (head.ifi_flags & IFF_UP) != 0;
  each_attr(payload.substr(sizeof head), [&](uint16_t type, std::string_view v) {
    if (type == IFLA_IFNAME) out.name = std::string(v.data(), strnlen(v.data(), v.size()));
    if (type == IFLA_MTU) out.mtu = read_as<int>(v);
    if (type == IFLA_MASTER) out.master = read_as<int>(v);
    if (type == IFLA_LINKINFO)
      each_attr(v, [&](uint16_t info, std::string_view data) {
        if (info != IFLA_INFO_DATA) return;
        each_attr(data, [&](uint16_t field, std::string_view value) {
          // Other kinds of links have other meanings for the number, but none of ours is asked.
          if (field == IFLA_VXLAN_LOCAL || field == IFLA_VXLAN_LOCAL6) out.vxlan_local = IpAddress::from_bytes(value);
        });
      });
    if (type == IFLA_ADDRESS) out.mac = mac_text(v);
  });
  return out;
}

std::optional<RouteEntry> parse_main_route(std::string_view payload) {
  const ParsedRoute route = parse_route(payload);
  return route.listed ? std::optional(route.entry) : std::nullopt;
}

Result<Links> Links::open(const std::string& netns_path) {
  return Links(TRY(Netlink::open(NETLINK_ROUTE, netns_path)));
}

std::optional<LinkInfo> Links::find(const std::string& name) {
  Message m(RTM_GETLINK, 0);
  m.fixed(link_head()).text(IFLA_IFNAME, name);
  std::optional<LinkInfo> out;
  auto done = nl_.dump(m, "get link " + name, [&](uint16_t, std::string_view payload) { out = parse_link(payload); });
  return done ? out : std::nullopt;
}

std::vector<LinkInfo> Links::all() {
  Message m(RTM_GETLINK, NLM_F_DUMP);
  m.fixed(link_head());
  std::vector<LinkInfo> out;
  (void)nl_.dump(m, "list links", [&](uint16_t, std::string_view payload) { out.push_back(parse_link(payload)); })
      .has_value();
  return out;
}

Status Links::filter_bridge(const std::string& name) {
  Message m(RTM_NEWLINK, 0);
  m.fixed(link_head()).text(IFLA_IFNAME, name).nest(IFLA_LINKINFO, [](Message& info) {
    info.text(IFLA_INFO_KIND, "bridge").nest(IFLA_INFO_DATA, [](Message& data) {
      data.u8(IFLA_BR_NF_CALL_IPTABLES, 1).u8(IFLA_BR_NF_CALL_IP6TABLES, 1);
    });
  });
  return nl_.call(m, "enable netfilter on " + name);
}

Status Links::add_bridge(const std::string& name, int mtu, const std::string& mac) {
  Message m(RTM_NEWLINK, kCreate);
  m.fixed(link_head()).text(IFLA_IFNAME, name);
  if (const std::string address = mac_bytes(mac); !address.empty())
    m.attr(IFLA_ADDRESS, address.data(), address.size());
  if (mtu > 0) m.u32(IFLA_MTU, static_cast<uint32_t>(mtu));
  m.nest(IFLA_LINKINFO, [](Message& n) { n.text(IFLA_INFO_KIND, "bridge"); });
  return nl_.call(m, "create bridge " + name);
}

Status Links::add_veth(const std::string& name, const std::string& peer_name, int peer_netns_fd, int mtu,
                       const std::string& mac) {
  Message m(RTM_NEWLINK, kCreate);
  m.fixed(link_head()).text(IFLA_IFNAME, name).u32(IFLA_MTU, static_cast<uint32_t>(mtu));
  if (const std::string address = mac_bytes(mac); !address.empty())
    m.attr(IFLA_ADDRESS, address.data(), address.size());
  m.nest(IFLA_LINKINFO, [&](Message& info) {
    info.text(IFLA_INFO_KIND, "veth");
    info.nest(IFLA_INFO_DATA, [&](Message& data) {
      data.nest(VETH_INFO_PEER, [&](Message& peer) {
        peer.fixed(link_head())
            .text(IFLA_IFNAME, peer_name)
            .u32(IFLA_MTU, static_cast<uint32_t>(mtu))
            .u32(IFLA_NET_NS_FD, static_cast<uint32_t>(peer_netns_fd));
      });
    });
  });
  return nl_.call(m, "create veth " + name);
}

Status Links::add_vxlan(const std::string& name, uint32_t vni, uint16_t port, int mtu, const std::string& mac,
                        const IpAddress& local) {
  Message m(RTM_NEWLINK, kCreate);
  m.fixed(link_head()).text(IFLA_IFNAME, name).u32(IFLA_MTU, static_cast<uint32_t>(mtu));
  std::string address = mac_bytes(mac);
  m.attr(IFLA_ADDRESS, address.data(), address.size());
  m.nest(IFLA_LINKINFO, [&](Message& info) {
    info.text(IFLA_INFO_KIND, "vxlan");
    info.nest(IFLA_INFO_DATA, [&](Message& d) {
      d.u32(IFLA_VXLAN_ID, vni);
      d.be16(IFLA_VXLAN_PORT, port);
      d.u8(IFLA_VXLAN_LEARNING, 0);
      ip(d, local.is_v4() ? IFLA_VXLAN_LOCAL : IFLA_VXLAN_LOCAL6, local);
    });
  });
  return nl_.call(m, "create vxlan " + name);
}

Status Links::add_wireguard(const std::string& name, int mtu) {
  Message m(RTM_NEWLINK, kCreate);
  m.fixed(link_head()).text(IFLA_IFNAME, name).u32(IFLA_MTU, static_cast<uint32_t>(mtu));
  m.nest(IFLA_LINKINFO, [](Message& n) { n.text(IFLA_INFO_KIND, "wireguard"); });
  auto done = nl_.call(m, "create " + name);
  if (!done && nl_.last_errno() == EOPNOTSUPP)
    return internal_error("this kernel has no WireGuard (CONFIG_WIREGUARD, the module wireguard)");
  return done;
}

Status Links::set_mtu(int index, int mtu) {
  Message m(RTM_NEWLINK, 0);
  m.fixed(link_head(index)).u32(IFLA_MTU, static_cast<uint32_t>(mtu));
  return nl_.call(m, "set MTU " + std::to_string(mtu));
}

Status Links::remove(const std::string& name) {
  auto link = find(name);
  if (!link) return {};
  Message m(RTM_DELLINK, 0);
  m.fixed(link_head(link->index));
  auto done = nl_.call(m, "remove link " + name);
  if (!done && nl_.last_errno() == ENODEV) return {};
  return done;
}

Status Links::set_up(int index) {
  Message m(RTM_NEWLINK, 0);
  m.fixed(link_head(index, IFF_UP, IFF_UP));
  return nl_.call(m, "set link up");
}

Status Links::set_mac(int index, const std::string& mac) {
  Message m(RTM_NEWLINK, 0);
  const std::string address = mac_bytes(mac);
  m.fixed(link_head(index)).attr(IFLA_ADDRESS, address.data(), address.size());
  return nl_.call(m, "set hardware address");
}

Status Links::set_master(int index, int bridge_index) {
  Message m(RTM_NEWLINK, 0);
  m.fixed(link_head(index)).u32(IFLA_MASTER, static_cast<uint32_t>(bridge_index));
  return nl_.call(m, "put link into bridge");
}

Status Links::set_hairpin(int index) {
  Message m(RTM_SETLINK, 0);
  m.fixed(link_head(index, 0, 0, AF_BRIDGE));
  m.nest(IFLA_PROTINFO | NLA_F_NESTED, [](Message& n) { n.u8(IFLA_BRPORT_MODE, 1); });
  return nl_.call(m, "set hairpin mode");
}

Status Links::add_address(int index, const IpAddress& address, int bits) {
  Message m(RTM_NEWADDR, kCreate);
  ifaddrmsg head{};
  head.ifa_family = family_of(address);
  head.ifa_prefixlen = static_cast<unsigned char>(bits);
  if (!address.is_v4()) head.ifa_flags = IFA_F_NODAD;
  head.ifa_index = static_cast<unsigned>(index);
  m.fixed(head);
  ip(m, IFA_LOCAL, address);
  ip(m, IFA_ADDRESS, address);
  auto done = nl_.call(m, "add address " + address.str());
  if (!done && nl_.last_errno() == EEXIST) return {};
  return done;
}

Status Links::remove_address_and_route(int index, const IpRange& address) {
  TRY(remove_address(index, address.address, address.bits));
  for (const RouteEntry& route : TRY(routes()))
    if (route.index == index && route.to == IpRange(address.first(), address.bits)) TRY(remove_route(route));
  return {};
}

Status Links::remove_address(int index, const IpAddress& address, int bits) {
  Message m(RTM_DELADDR, 0);
  ifaddrmsg head{};
  head.ifa_family = family_of(address);
  head.ifa_prefixlen = static_cast<unsigned char>(bits);
  head.ifa_index = static_cast<unsigned>(index);
  m.fixed(head);
  ip(m, IFA_LOCAL, address);
  auto done = nl_.call(m, "remove address " + address.str());
  if (!done && nl_.last_errno() == EADDRNOTAVAIL) return {};
  return done;
}

Result<std::vector<LinkAddress>> Links::own_addresses() {
  std::vector<LinkAddress> out;
  const auto add = [&](uint16_t, std::string_view payload) {
    if (payload.size() < sizeof(ifaddrmsg)) return;
    const auto head = read_as<ifaddrmsg>(payload);
    IpAddress address;
    uint32_t metric = 0;
    each_attr(payload.substr(sizeof head), [&](uint16_t type, std::string_view v) {
      if (type == IFA_LOCAL || (type == IFA_ADDRESS && !address)) address = IpAddress::from_bytes(v);
      if (type == IFA_RT_PRIORITY) metric = read_as<uint32_t>(v);
    });
    // DHCP clients set metrics too, but small ones.
    const bool floating = head.ifa_prefixlen == address.bits() && metric > 0xffffff;
    if (address) out.push_back({static_cast<int>(head.ifa_index), {address, head.ifa_prefixlen}, floating});
  };
  TRY(nl_.dump(Message(RTM_GETADDR, NLM_F_DUMP).fixed(ifaddrmsg{}), "list addresses", add));
  return out;
}

Result<std::vector<std::pair<int, IpRange>>> Links::addresses() {
  std::vector<std::pair<int, IpRange>> out;
  TRY(nl_.dump(Message(RTM_GETADDR, NLM_F_DUMP).fixed(ifaddrmsg{}), "list addresses",
               [&](uint16_t, std::string_view payload) {
                 if (payload.size() < sizeof(ifaddrmsg)) return;
                 const auto head = read_as<ifaddrmsg>(payload);
                 each_attr(payload.substr(sizeof head), [&](uint16_t type, std::string_view v) {
                   if (type == IFA_ADDRESS)
                     out.emplace_back(head.ifa_index, IpRange(IpAddress::from_bytes(v), head.ifa_prefixlen));
                 });
               }));
  return out;
}

namespace {
rtmsg route_head(const RouteEntry& route) {
  rtmsg r{};
  r.rtm_family = family_of(route.to.address);
  r.rtm_dst_len = static_cast<unsigned char>(route.to.bits);
  r.rtm_table = RT_TABLE_MAIN;
  r.rtm_protocol = route.protocol;
  r.rtm_scope = route.gateway ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK;
  r.rtm_type = RTN_UNICAST;
  return r;
}
}  // namespace

Status Links::replace_route(const RouteEntry& route, bool onlink) {
  Message m(RTM_NEWROUTE, kReplace);
  rtmsg r = route_head(route);
  if (onlink) r.rtm_flags = RTNH_F_ONLINK;
  m.fixed(r);
  if (route.to.bits > 0) ip(m, RTA_DST, route.to.first());
  if (route.gateway) ip(m, RTA_GATEWAY, route.gateway);
  m.u32(RTA_OIF, static_cast<uint32_t>(route.index));
  if (route.mtu > 0)
    m.nest(RTA_METRICS, [&](Message& metrics) {
      metrics.u32(RTAX_MTU, static_cast<uint32_t>(route.mtu));
      // Before Linux 5.13, only a locked one holds for IPv6 that is forwarded.
      if (!route.to.address.is_v4()) metrics.u32(RTAX_LOCK, 1u << RTAX_MTU);
    });
  return nl_.call(m, "route to " + route.to.str());
}

Status Links::remove_route(const RouteEntry& route) {
  Message m(RTM_DELROUTE, 0);
  rtmsg r = route_head(route);
  r.rtm_scope = RT_SCOPE_NOWHERE;
  m.fixed(r);
  ip(m, RTA_DST, route.to.first());
  m.u32(RTA_OIF, static_cast<uint32_t>(route.index));
  auto done = nl_.call(m, "remove route");
  if (!done && nl_.last_errno() == ESRCH) return {};
  return done;
}

Status Links::set_local_route(const IpAddress& address, bool present) {
  constexpr uint32_t kLoopbackIndex = 1, kAfterKernelRoute = 1;
  Message m(present ? RTM_NEWROUTE : RTM_DELROUTE, present ? kCreate : 0);
  rtmsg r = route_head({IpRange(address), {}});
  r.rtm_table = RT_TABLE_LOCAL;
  r.rtm_type = RTN_LOCAL;
  r.rtm_scope = RT_SCOPE_HOST;
  m.fixed(r);
  ip(m, RTA_DST, address);
  m.u32(RTA_OIF, kLoopbackIndex);
  m.u32(RTA_PRIORITY, kAfterKernelRoute);
  auto done = nl_.call(m, "local route to " + address.str());
  return !done && nl_.last_errno() == (present ? EEXIST : ESRCH) ? Status() : done;
}

Result<std::vector<RouteEntry>> Links::routes() {
  std::vector<RouteEntry> out;
  TRY(nl_.dump(Message(RTM_GETROUTE, NLM_F_DUMP).fixed(rtmsg{}), "list routes",
               [&](uint16_t, std::string_view payload) {
                 if (const ParsedRoute route = parse_route(payload); route.listed) out.push_back(route.entry);
               }));
  return out;
}

Result<std::vector<Neighbour>> Links::neighbours(bool forwarding) {
  ndmsg asked{};
  asked.ndm_family = forwarding ? AF_BRIDGE : AF_UNSPEC;
  std::vector<Neighbour> out;
  TRY(nl_.dump(Message(RTM_GETNEIGH, NLM_F_DUMP).fixed(asked), "list neighbours",
               [&](uint16_t, std::string_view payload) {
                 const auto head = read_as<ndmsg>(payload);
                 if ((head.ndm_state & NUD_PERMANENT) == 0) return;
                 Neighbour one{head.ndm_ifindex, {}, {}};
                 each_attr(payload.substr(sizeof head), [&](uint16_t type, std::string_view v) {
                   if (type == NDA_DST) one.ip = IpAddress::from_bytes(v);
                   if (type == NDA_LLADDR) one.mac = mac_text(v);
                 });
                 if (one.ip) out.push_back(std::move(one));
               }));
  return out;
}

Status Links::replace_neighbour(int index, const IpAddress& address, const std::string& mac) {
  Message m(RTM_NEWNEIGH, kReplace);
  ndmsg n{};
  n.ndm_family = family_of(address);
  n.ndm_ifindex = index;
  n.ndm_state = NUD_PERMANENT;
  m.fixed(n);
  ip(m, NDA_DST, address);
  std::string bytes = mac_bytes(mac);
  m.attr(NDA_LLADDR, bytes.data(), bytes.size());
  return nl_.call(m, "neighbour " + address.str());
}

Status Links::remove_neighbour(int index, const IpAddress& address) {
  Message m(RTM_DELNEIGH, 0);
  ndmsg n{};
  n.ndm_family = family_of(address);
  n.ndm_ifindex = index;
  m.fixed(n);
  ip(m, NDA_DST, address);
  auto done = nl_.call(m, "remove neighbour");
  if (!done && nl_.last_errno() == ENOENT) return {};
  return done;
}

Status Links::replace_fdb(int index, const std::string& mac, const IpAddress& remote_ip) {
  Message m(RTM_NEWNEIGH, kReplace);
  ndmsg n{};
  n.ndm_family = AF_BRIDGE;
  n.ndm_ifindex = index;
  n.ndm_state = NUD_PERMANENT | NUD_NOARP;
  n.ndm_flags = NTF_SELF;
  m.fixed(n);
  std::string bytes = mac_bytes(mac);
  m.attr(NDA_LLADDR, bytes.data(), bytes.size());
  ip(m, NDA_DST, remote_ip);
  return nl_.call(m, "forwarding entry for " + remote_ip.str());
}

Status Links::remove_fdb(int index, const std::string& mac, const IpAddress& remote_ip) {
  Message m(RTM_DELNEIGH, 0);
  ndmsg n{};
  n.ndm_family = AF_BRIDGE;
  n.ndm_ifindex = index;
  n.ndm_flags = NTF_SELF;
  m.fixed(n);
  std::string bytes = mac_bytes(mac);
  m.attr(NDA_LLADDR, bytes.data(), bytes.size());
  ip(m, NDA_DST, remote_ip);
  auto done = nl_.call(m, "remove forwarding entry");
  if (!done && nl_.last_errno() == ENOENT) return {};
  return done;
}

Result<Links::Route> Links::route_to(const IpAddress& to) {
  Message m(RTM_GETROUTE, 0);
  rtmsg r{};
  r.rtm_family = family_of(to);
  r.rtm_dst_len = static_cast<unsigned char>(to.bits());
  m.fixed(r);
  ip(m, RTA_DST, to);
  Route out;
  TRY(nl_.dump(m, "route to " + to.str(), [&](uint16_t, std::string_view payload) {
    const ParsedRoute route = parse_route(payload);
    out = {route.entry.index, route.source, route.entry.gateway, route.entry.mtu};
  }));
  return out;
}

}  // namespace skerry::network
