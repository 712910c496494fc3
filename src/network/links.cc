#include "network/links.h"

#include <linux/if_link.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <sys/socket.h>

#include <cstdio>

#include "base/strings.h"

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

LinkInfo parse_link(std::string_view payload) {
  LinkInfo out;
  if (payload.size() < sizeof(ifinfomsg)) return out;
  ifinfomsg head;
  std::memcpy(&head, payload.data(), sizeof head);
  out.index = head.ifi_index;
  each_attr(payload.substr(sizeof head), [&](uint16_t type, std::string_view v) {
    auto number = [&] {
      uint32_t n = 0;
      if (v.size() >= 4) std::memcpy(&n, v.data(), 4);
      return static_cast<int>(n);
    };
    if (type == IFLA_IFNAME) out.name = std::string(v.data(), strnlen(v.data(), v.size()));
    if (type == IFLA_MTU) out.mtu = number();
    if (type == IFLA_MASTER) out.master = number();
    if (type == IFLA_LINKINFO)
      each_attr(v, [&](uint16_t info, std::string_view data) {
        if (info != IFLA_INFO_DATA) return;
        each_attr(data, [&](uint16_t field, std::string_view value) {
          // Other kinds of links have other meanings for the number, but none of ours is asked.
          if (field == IFLA_VXLAN_LOCAL || field == IFLA_VXLAN_LOCAL6) out.vxlan_local = IpAddress::from_bytes(value);
        });
      });
    if (type == IFLA_ADDRESS && v.size() == 6) {
      char buf[24];
      auto b = [&](size_t i) { return static_cast<unsigned char>(v[i]); };
      std::snprintf(buf, sizeof buf, "%02x:%02x:%02x:%02x:%02x:%02x", b(0), b(1), b(2), b(3), b(4), b(5));
      out.mac = buf;
    }
  });
  return out;
}

}  // namespace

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

Status Links::add_bridge(const std::string& name, int mtu) {
  Message m(RTM_NEWLINK, kCreate);
  m.fixed(link_head()).text(IFLA_IFNAME, name);
  if (mtu > 0) m.u32(IFLA_MTU, static_cast<uint32_t>(mtu));
  m.nest(IFLA_LINKINFO, [](Message& n) { n.text(IFLA_INFO_KIND, "bridge"); });
  return nl_.call(m, "create bridge " + name);
}

Status Links::add_veth(const std::string& name, const std::string& peer_name, int peer_netns_fd, int mtu) {
  Message m(RTM_NEWLINK, kCreate);
  m.fixed(link_head()).text(IFLA_IFNAME, name).u32(IFLA_MTU, static_cast<uint32_t>(mtu));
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

Status Links::add_vxlan(const std::string& name, uint32_t vni, uint16_t port, int mtu, const std::string& mac) {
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
    });
  });
  return nl_.call(m, "create vxlan " + name);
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
  head.ifa_index = static_cast<unsigned>(index);
  m.fixed(head);
  ip(m, IFA_LOCAL, address);
  ip(m, IFA_ADDRESS, address);
  auto done = nl_.call(m, "add address " + address.str());
  if (!done && nl_.last_errno() == EEXIST) return {};
  return done;
}

namespace {
rtmsg route_head(const IpRange& to, bool has_gateway, bool onlink) {
  rtmsg r{};
  r.rtm_family = family_of(to.address);
  r.rtm_dst_len = static_cast<unsigned char>(to.bits);
  r.rtm_table = RT_TABLE_MAIN;
  r.rtm_protocol = RTPROT_STATIC;
  r.rtm_scope = has_gateway ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK;
  r.rtm_type = RTN_UNICAST;
  r.rtm_flags = onlink ? static_cast<unsigned>(RTNH_F_ONLINK) : 0u;
  return r;
}
}  // namespace

Status Links::replace_route(const IpRange& to, const IpAddress& gateway, int index, bool onlink) {
  Message m(RTM_NEWROUTE, kReplace);
  m.fixed(route_head(to, bool{gateway}, onlink));
  if (to.bits > 0) ip(m, RTA_DST, to.first());
  if (gateway) ip(m, RTA_GATEWAY, gateway);
  m.u32(RTA_OIF, static_cast<uint32_t>(index));
  return nl_.call(m, "route to " + to.str());
}

Status Links::remove_route(const IpRange& to, int index) {
  Message m(RTM_DELROUTE, 0);
  rtmsg r = route_head(to, true, false);
  r.rtm_scope = RT_SCOPE_NOWHERE;
  r.rtm_protocol = 0;
  m.fixed(r);
  ip(m, RTA_DST, to.first());
  m.u32(RTA_OIF, static_cast<uint32_t>(index));
  auto done = nl_.call(m, "remove route");
  if (!done && nl_.last_errno() == ESRCH) return {};
  return done;
}

Result<std::vector<IpRange>> Links::routes(int index) {
  Message m(RTM_GETROUTE, NLM_F_DUMP);
  rtmsg r{};
  r.rtm_family = AF_INET;
  m.fixed(r);
  std::vector<IpRange> out;
  TRY(nl_.dump(m, "list routes", [&](uint16_t, std::string_view payload) {
    if (payload.size() < sizeof(rtmsg)) return;
    rtmsg head;
    std::memcpy(&head, payload.data(), sizeof head);
    IpRange to(IpAddress::v4(0), head.rtm_dst_len);
    int link = 0;
    each_attr(payload.substr(sizeof head), [&](uint16_t type, std::string_view v) {
      uint32_t n = 0;
      if (v.size() >= 4) std::memcpy(&n, v.data(), 4);
      if (type == RTA_OIF) link = static_cast<int>(n);
      if (type == RTA_DST) to.address = IpAddress::from_bytes(v);
    });
    if (link == index && head.rtm_table == RT_TABLE_MAIN) out.push_back(to);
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
    if (payload.size() < sizeof(rtmsg)) return;
    each_attr(payload.substr(sizeof(rtmsg)), [&](uint16_t type, std::string_view v) {
      uint32_t n = 0;
      if (v.size() >= 4) std::memcpy(&n, v.data(), 4);
      if (type == RTA_OIF) out.index = static_cast<int>(n);
      if (type == RTA_PREFSRC) out.source = IpAddress::from_bytes(v);
    });
  }));
  return out;
}

}  // namespace skerry::network
