#include "node/vm/guest_network.h"

#include <fcntl.h>
#include <linux/if_tun.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "lib/os/files.h"
#include "net/podnet/links.h"
#include "node/vm/qemu_command.h"

namespace skerry::vm {
namespace {

// These two run in the pod's network namespace.
Status create_tap(uid_t owner) {
  const os::Fd tun(open("/dev/net/tun", O_RDWR | O_CLOEXEC));
  if (!tun) return errno_error("open /dev/net/tun, which needs the kernel module tun", errno);
  ifreq request{};
  std::strncpy(request.ifr_name, kTapName, IFNAMSIZ - 1);
  request.ifr_flags = IFF_TAP | IFF_NO_PI;
  if (ioctl(tun.get(), TUNSETIFF, &request) != 0 || ioctl(tun.get(), TUNSETOWNER, owner) != 0 ||
      ioctl(tun.get(), TUNSETPERSIST, 1) != 0)
    return errno_error("create the guest's tap device", errno);
  return {};
}

Status enable_routing(const std::string& uplink) {
  const std::string tap = kTapName;
  const std::pair<std::string, const char*> settings[] = {
      {"ip_forward", "1"},
      {"ip_unprivileged_port_start", "0"},  // The launcher answers DHCP.
      {"conf/" + uplink + "/proxy_arp", "1"},
      {"neigh/" + uplink + "/proxy_delay", "0"},
      {"conf/" + tap + "/proxy_arp", "1"},
      {"neigh/" + tap + "/proxy_delay", "0"},
      {"conf/" + tap + "/accept_local", "1"},  // The guest sends from an address that the uplink has.
      {"conf/all/rp_filter", "0"},
      {"conf/" + tap + "/rp_filter", "1"}};  // It cannot send from any other.
  for (const auto& [name, value] : settings) TRY(os::write_existing("/proc/sys/net/ipv4/" + name, value));
  (void)os::write_existing("/proc/sys/net/ipv6/conf/" + tap + "/disable_ipv6", "1");  // The kernel may lack IPv6.
  return {};
}

Status remove_local_route(const std::string& netns_path, const IpAddress& ip) {
  auto netlink = network::Netlink::open(NETLINK_ROUTE, netns_path);
  if (!netlink) return netlink.error();
  rtmsg route{};
  route.rtm_family = AF_INET;
  route.rtm_dst_len = 32;
  route.rtm_table = RT_TABLE_LOCAL;
  route.rtm_type = RTN_LOCAL;
  route.rtm_scope = RT_SCOPE_NOWHERE;
  const std::string bytes = ip.bytes();
  network::Message message(RTM_DELROUTE, 0);
  message.fixed(route).attr(RTA_DST, bytes.data(), bytes.size());
  const Status removed = netlink->call(message, "remove the pod's local route");
  return removed || netlink->last_errno() == ESRCH ? Status() : removed;
}

}  // namespace

Result<Lease> route_pod_address_to_guest(const std::string& netns_path, const IpAddress& pod_ip, uid_t owner) {
  auto links = network::Links::open(netns_path);
  if (!links) return links.error();
  const auto addresses = TRY(links->own_addresses());
  const auto own = std::ranges::find(addresses, pod_ip, [](const network::LinkAddress& a) { return a.range.address; });
  const std::vector<network::LinkInfo> all = links->all();
  const auto uplink =
      own == addresses.end() ? all.end() : std::ranges::find(all, own->index, &network::LinkInfo::index);
  if (uplink == all.end()) return internal_error("no interface of the pod has its address " + pod_ip.str());

  Status prepared;
  TRY(network::in_namespace(netns_path, [&] {
    if (!links->find(kTapName)) prepared = create_tap(owner);
    if (prepared) prepared = enable_routing(uplink->name);
  }));
  TRY(prepared);
  const auto tap = links->find(kTapName);
  if (!tap) return internal_error("the guest's tap device has vanished");
  TRY(links->set_mtu(tap->index, uplink->mtu));
  TRY(links->add_address(tap->index, kDhcpServer, 32));
  TRY(links->set_up(tap->index));
  TRY(links->replace_route({.to = IpRange(pod_ip), .gateway = {}, .index = tap->index}));
  TRY(remove_local_route(netns_path, pod_ip));

  IpAddress gateway;
  for (const network::RouteEntry& route : TRY(links->routes()))
    if (route.to.bits == 0 && route.gateway.is_v4()) gateway = route.gateway;
  Lease lease = lease_for(own->range, gateway);
  lease.mtu = uplink->mtu;
  return lease;
}

}  // namespace skerry::vm
