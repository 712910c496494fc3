#include "net/podnet/bridge.h"

#include <fcntl.h>
#include <linux/rtnetlink.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/os/fd.h"
#include "net/podnet/modules.h"
#include "net/podnet/names.h"
#include "net/podnet/sysctls.h"
#include "net/podnet/tunnels.h"

namespace skerry::network {
namespace {

// No pod becomes a router of the machine or of other pods; and addresses are ours to give, so none is waited for.
void believe_no_router(const std::string& link) {
  for (const char* name : {"accept_ra", "accept_redirects", "accept_dad"}) set_link_sysctl(false, link, name, "0");
}

}  // namespace

Bridge::Bridge(const std::string& instance, std::string state_dir, Links& links)
    : name_(bridge_name(instance)), state_dir_(std::move(state_dir)), links_(links) {}

Status Bridge::set_up(const std::vector<IpRange>& ranges, int mtu) {
  ranges_ = ranges;
  auto link = links_.find(name_);
  if (mtu > 0) mtu_ = mtu;
  else if (link && index_ == 0) mtu_ = link->mtu;
  const std::string derived_mac = tunnel_mac(IpRange(ranges[0].first().plus(1)));
  if (!link) {
    TRY(links_.add_bridge(name_, mtu_, mac_.empty() ? derived_mac : mac_));
    link = links_.find(name_);
    if (!link) return internal_error("bridge " + name_ + " has vanished");
  }
  TRY(pin_mac(*link, derived_mac));
  if (link->index != index_ && has_bridge_netfilter()) TRY(links_.filter_bridge(name_));
  index_ = link->index;
  if (link->mtu != mtu_) TRY(links_.set_mtu(index_, mtu_));
  believe_no_router(name_);
  set_link_sysctl(true, name_, "rp_filter", "0");
  // What is sent to a service address and led to a local address must be accepted from the bridge.
  set_link_sysctl(true, name_, "route_localnet", "1");
  for (const IpRange& range : ranges) {
    const bool v4 = range.address.is_v4();
    switch_forwarding_on(v4, state_dir_);
    set_link_sysctl(v4, name_, v4 ? "forwarding" : "disable_ipv6", v4 ? "1" : "0");
  }
  if (!link->up) TRY(links_.set_up(index_));
  return withdrawn_ ? remove_addresses() : add_addresses();
}

// Unless it was given one, a bridge has the lowest address of its ports. If that changed with a pod that comes or goes,
// or with a new bridge, pods would send to a gateway that is not there for half a minute.
Status Bridge::pin_mac(const LinkInfo& link, const std::string& derived) {
  const bool is_first = mac_.empty();
  if (is_first) mac_ = link.mac == "00:00:00:00:00:00" ? derived : link.mac;
  if (link.mac != mac_) return links_.set_mac(link.index, mac_);
  if (!is_first || mac_ == derived) return {};
  // An earlier version made this bridge, and its pods know the address. Linux 5.10 ignores a request for the address
  // that a bridge already has, so it takes two changes to pin it.
  TRY(links_.set_mac(link.index, derived));
  return links_.set_mac(link.index, mac_);
}

Status Bridge::remove_addresses() {
  for (const IpRange& range : ranges_)
    TRY(links_.remove_address_and_route(index_, IpRange(range.first().plus(1), range.bits)));
  return {};
}

Status Bridge::add_addresses() {
  for (const IpRange& range : ranges_) {
    TRY(links_.add_address(index_, range.first().plus(1), range.bits));
    // The kernel makes one itself, but up to a second after the first pod has come; until then it could not ask for it.
    if (!range.address.is_v4()) TRY(links_.add_address(index_, *IpAddress::parse("fe80::1"), 64));
  }
  const std::vector<RouteEntry> routes = TRY(links_.routes());
  for (const IpRange& range : ranges_)
    if (std::ranges::none_of(routes, [&](const RouteEntry& r) { return r.to == range && r.index == index_; }))
      TRY(links_.replace_route({range, {}, index_, 0, RTPROT_KERNEL}));
  return {};
}

Status Bridge::route_services(const std::vector<IpRange>& ranges) {
  const std::vector<RouteEntry> routes = TRY(links_.routes());
  for (const IpRange& range : ranges) {
    if (of_family(ranges_, range.address) == nullptr) continue;
    bool has_own = false, has_other = false;
    for (const RouteEntry& route : routes)
      if (route.to.bits <= range.bits && route.to.contains(range.address))
        (route.index == index_ ? has_own : has_other) = true;
    const RouteEntry own{range, {}, index_, 0, RTPROT_KERNEL};
    const bool is_needed = !has_other && !withdrawn_;
    if (is_needed != has_own) TRY(is_needed ? links_.replace_route(own) : links_.remove_route(own));
  }
  return {};
}

Status Bridge::make_veth(const std::string& veth, const std::string& netns_path, Links& inside,
                         const IpAddress& first) {
  TRY(links_.remove(veth));
  TRY(inside.remove("eth0"));
  const os::Fd ns(::open(netns_path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!ns) return errno_error("open " + netns_path, errno);
  const std::string pod_mac = tunnel_mac(IpRange(first));
  TRY(links_.add_veth(veth, "eth0", ns.get(), mtu_, "fe" + pod_mac.substr(2)));
  set_link_sysctl(false, veth, "disable_ipv6", "1");  // a port of a bridge needs no address
  const auto eth0 = inside.find("eth0");
  if (!eth0) return internal_error("veth " + veth + " has vanished");
  // The node and other pods remember the hardware address of who had this address before, and would send there in
  // vain for some seconds. So it is the same.
  return inside.set_mac(eth0->index, pod_mac);
}

Status Bridge::connect(const std::string& veth, const std::string& netns_path,
                       const std::vector<IpAddress>& addresses) {
  Links inside = TRY(Links::open(netns_path));
  auto eth0 = inside.find("eth0"), port = links_.find(veth);
  if (!eth0 || !port) {
    TRY(make_veth(veth, netns_path, inside, addresses[0]));
    eth0 = inside.find("eth0");
    port = links_.find(veth);
    if (!eth0 || !port) return internal_error("veth " + veth + " has vanished");
  }
  TRY(in_namespace(netns_path, [&] {
    believe_no_router("eth0");
    for (const IpAddress& ip : addresses)
      if (!ip.is_v4()) set_link_sysctl(false, "eth0", "disable_ipv6", "0");
  }));
  if (port->mtu != mtu_) TRY(links_.set_mtu(port->index, mtu_));
  if (eth0->mtu != mtu_) TRY(inside.set_mtu(eth0->index, mtu_));
  if (auto lo = inside.find("lo")) TRY(inside.set_up(lo->index));
  TRY(links_.set_master(port->index, index_));
  if (auto hairpin = links_.set_hairpin(port->index); !hairpin) LOG_DEBUG("network", hairpin.error().message);
  TRY(links_.set_up(port->index));
  TRY(inside.set_up(eth0->index));
  const std::vector<RouteEntry> routes = TRY(inside.routes());
  for (size_t i = 0; i < addresses.size(); ++i) {
    TRY(inside.add_address(eth0->index, addresses[i], ranges_[i].bits));
    // The pod may have a default route of its own, such as into a VPN.
    if (std::ranges::count(routes, IpRange(addresses[i].first_of(0), 0), &RouteEntry::to) > 0) continue;
    TRY(inside.replace_route(
        {{addresses[i].first_of(0), 0}, ranges_[i].first().plus(1), eth0->index, 0, RTPROT_STATIC}));
  }
  return {};
}

}  // namespace skerry::network
