#include "control/apiserver/kubelet_endpoint.h"

#include <net/if.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "kube/api/node.h"
#include "kube/api/node_network.h"
#include "lib/base/ip_address.h"

namespace skerry::apiserver {
namespace {

bool is_on_link(const std::string& address) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_flags = AI_NUMERICHOST;
  if (getaddrinfo(address.c_str(), "9", &hints, &found) != 0) return false;
  const int fd = ::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0), yes = 1;
  setsockopt(fd, SOL_SOCKET, SO_DONTROUTE, &yes, sizeof yes);
  const bool there = ::connect(fd, found->ai_addr, found->ai_addrlen) == 0;
  ::close(fd);
  freeaddrinfo(found);
  return there;
}

bool has_wireguard_link() {
  bool has = false;
  struct if_nameindex* all = if_nameindex();
  for (auto* link = all; link != nullptr && link->if_name != nullptr; ++link)
    has = has || (std::string_view(link->if_name).starts_with("sk") && std::string_view(link->if_name).ends_with("wg"));
  if (all != nullptr) if_freenameindex(all);
  return has;
}

// A node at another site may be behind NAT. Through WireGuard it is reached all the same, at its pods' gateway.
std::string address_to_call(const Json& node, const std::string& own) {
  if (api::network_backend_of(node) != "wireguard-native" || api::wireguard_key_of(node).empty()) return own;
  const auto pods = IpRange::parse(json::str(node, {"spec", "podCIDR"}));
  return pods && !is_on_link(own) && has_wireguard_link() ? pods->first().plus(1).str() : own;
}

}  // namespace

Result<http::Upstream> kubelet_endpoint(const Json& node, const auth::Pki& pki, const tunnel::ServerEnd& tunnels) {
  const std::string name = json::str(node, {"metadata", "name"});
  const auto addresses = api::machine_addresses(node);
  if (addresses.empty()) return Error(Reason::kServiceUnavailable, "no address known for node \"" + name + "\"");
  http::Upstream upstream;
  upstream.host = address_to_call(node, addresses[0]);
  upstream.port =
      static_cast<uint16_t>(json::integer(node, {"status", "daemonEndpoints", "kubeletEndpoint", "Port"}, 10250));
  upstream.detour = tunnels.way_to({name, upstream.host, upstream.port, true});
  http::ClientTls& tls = upstream.tls.emplace();
  tls.ca_pem = pki.trusted(pki.kubelet_ca());
  const auth::KeyPair own = pki.kubelet_client();  // now: it is renewed
  tls.cert_pem = own.cert_pem;
  tls.key_pem = own.key_pem;
  tls.server_name = name;  // its certificate always has the name, whatever its addresses become
  return upstream;
}

}  // namespace skerry::apiserver
