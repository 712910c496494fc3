#include "lib/resolver/interfaces.h"

#include <ifaddrs.h>
#include <net/if.h>

#include <algorithm>
#include <cstring>
#include <string_view>

namespace skerry::resolver {
namespace {

bool leads_to_containers(std::string_view name) {
  // Skerry's bridge, tunnels and veth pairs, for any instance (net/podnet/names.h).
  if (name.starts_with("sk"))
    return name.ends_with("br") || name.ends_with("vx") || name.ends_with("wg") || name.find('-') != name.npos;
  constexpr std::string_view kOthers[] = {"veth", "cni", "flannel", "cali", "cilium", "lxc", "docker", "podman"};
  return std::ranges::any_of(kOthers, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

}  // namespace

std::vector<InterfaceAddress> lan_addresses() {
  std::vector<InterfaceAddress> found;
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return found;
  for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
    const int family = entry->ifa_addr != nullptr ? entry->ifa_addr->sa_family : AF_UNSPEC;
    if (family != AF_INET && family != AF_INET6) continue;
    if ((entry->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP || leads_to_containers(entry->ifa_name)) continue;
    os::SocketAddress address;
    std::memcpy(address.get(), entry->ifa_addr, family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    found.push_back({address.ip(), ::if_nametoindex(entry->ifa_name), (entry->ifa_flags & IFF_MULTICAST) != 0});
  }
  ::freeifaddrs(list);
  return found;
}

}  // namespace skerry::resolver
