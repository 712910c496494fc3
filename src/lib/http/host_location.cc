#include "lib/http/host_location.h"

#include <ifaddrs.h>
#include <netdb.h>

#include <algorithm>
#include <bit>

#include "lib/http/guarded_client.h"

namespace skerry::http {
namespace {

std::vector<IpRange> subnets_of_interfaces() {
  std::vector<IpRange> subnets;
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return subnets;
  for (const ifaddrs* one = all; one; one = one->ifa_next) {
    const IpAddress address = one->ifa_addr && one->ifa_netmask ? ip_of(*one->ifa_addr) : IpAddress();
    if (!address) continue;
    int bits = 0;
    for (const char byte : ip_of(*one->ifa_netmask).bytes()) bits += std::popcount(static_cast<unsigned char>(byte));
    subnets.emplace_back(address, bits);
  }
  freeifaddrs(all);
  return subnets;
}

}  // namespace

std::vector<IpAddress> addresses_of_host(const std::string& host) {
  if (const auto literal = IpAddress::parse(host)) return {literal->unmapped()};
  std::vector<IpAddress> addresses;
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return addresses;
  for (const addrinfo* one = found; one; one = one->ai_next) addresses.push_back(ip_of(*one->ai_addr));
  freeaddrinfo(found);
  return addresses;
}

HostLocation locate_host(const std::vector<IpAddress>& addresses) {
  const auto has_address_in = [&](const IpRange& range) {
    return std::ranges::any_of(addresses, [&](const IpAddress& address) { return range.contains(address); });
  };
  if (std::ranges::any_of(subnets_of_interfaces(), has_address_in)) return HostLocation::kOnLink;
  for (const char* range : {"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"})
    if (has_address_in(*IpRange::parse(range))) return HostLocation::kPrivate;
  return HostLocation::kElsewhere;
}

}  // namespace skerry::http
