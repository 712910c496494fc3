#include "node/peers/trust.h"

#include <ifaddrs.h>
#include <net/if.h>

#include <bit>
#include <cstring>

#include "kube/api/node.h"
#include "kube/auth/bundle.h"
#include "kube/auth/certificates.h"
#include "lib/base/machine_address.h"
#include "lib/os/socket_address.h"

namespace skerry::neighbours {
namespace {

IpAddress address_in(const sockaddr* address, int family) {
  const char* bytes = reinterpret_cast<const char*>(address);
  return family == AF_INET ? IpAddress::from_bytes({bytes + offsetof(sockaddr_in, sin_addr), 4})
                           : IpAddress::from_bytes({bytes + offsetof(sockaddr_in6, sin6_addr), 16});
}

}  // namespace

Result<std::string> node_named_by(std::string_view certificate, const Credentials& own, WallTime now) {
  const auto theirs = auth::parse_certificate(certificate), ours = auth::parse_certificate(own.cert_pem);
  const std::string node(theirs ? api::node_of_user(theirs->common_name) : "");
  if (!ours || node.empty() || !theirs->server || theirs->ca ||
      !auth::signed_by_one_of(certificate, own.authorities_pem))
    return Error(Reason::kUnauthorized, "the certificate is not that of a node of this cluster");
  if (theirs->not_after < now && theirs->not_after + kMostBehind < ours->not_after)
    return Error(Reason::kUnauthorized, "the certificate of node " + node + " has expired long ago");
  return node;
}

std::vector<IpRange> own_networks() {
  std::vector<IpRange> all;
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return all;
  for (const ifaddrs* i = list; i != nullptr; i = i->ifa_next) {
    if (!i->ifa_addr || !i->ifa_netmask || (i->ifa_flags & (IFF_LOOPBACK | IFF_POINTOPOINT | IFF_UP)) != IFF_UP)
      continue;
    const int family = i->ifa_addr->sa_family;
    const std::string_view name = i->ifa_name;
    if (family != AF_INET && family != AF_INET6) continue;
    if (name.starts_with("sk") && (name.ends_with("br") || name.ends_with("vx"))) continue;
    int bits = 0;
    for (const char byte : address_in(i->ifa_netmask, family).bytes())
      bits += std::popcount(static_cast<uint8_t>(byte));
    all.emplace_back(address_in(i->ifa_addr, family), bits);
  }
  freeifaddrs(list);
  return all;
}

bool is_within(const std::vector<IpRange>& networks, const IpAddress& address) {
  for (const IpRange& network : networks)
    if (network.contains(address)) return may_be_a_machine(address);
  return false;
}

Neighbour as_neighbour(const Json& node, const std::vector<IpRange>& networks) {
  Neighbour out{json::str(node, {"metadata", "name"}), {}};
  const Json& status = json::find(node, "status");
  out.port = static_cast<uint16_t>(json::integer(status, {"daemonEndpoints", "kubeletEndpoint", "Port"}, out.port));
  for (const Json& entry : json::list_of(status, "addresses"))
    if (const auto address = IpAddress::parse(json::str(entry, "address"));
        address && !out.address && is_within(networks, *address))
      out.address = *address;
  return out;
}

}  // namespace skerry::neighbours
