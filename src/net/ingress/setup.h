// Setup: a table with all that it names. It is made beside the proxy, and takes effect as a whole.
#pragma once

#include "kube/api/ingress_settings.h"
#include "lib/http/tls.h"
#include "net/ingress/passwords.h"
#include "net/ingress/table.h"
#include "net/ingress/tally.h"
#include "net/ingress/visitor.h"

namespace skerry::ingress {

struct Endpoint {
  IpAddress address;
  uint16_t port = 0;
  bool h2c = false;  // by the port's appProtocol
  auto operator<=>(const Endpoint&) const = default;
};

using EndpointChanges = std::map<TargetId, std::vector<Endpoint>>;

// The proxy dials from the node, so it must not reach loopback, link-local or a cloud's metadata addresses.
bool may_be_dialled(const IpAddress& address);

// Those that are ready; if there is none, those that still serve while they end. All are of one family, so that
// no pod counts twice: the Service's first, if it has any. While a Service that holds its connections has no ready
// pod, its cluster IP is its only endpoint. Pure.
Result<std::vector<Endpoint>> endpoints_of(const Json& service, const std::vector<Json>& slices,
                                           const std::string& port, bool udp = false);

// ca.crt of a Secret, with its ca.crl. Pure.
Result<std::string> authorities_of(const Json& secret);

// Whether Ingresses are served on it. Gateways may share it.
inline bool is_ingress_port(const api::IngressSettings& settings, Port port) {
  return !port.udp && (port.number == settings.http_port || port.number == settings.https_port);
}

class AccessLog;

struct Setup {
  std::shared_ptr<const Table> table = std::make_shared<Table>();
  std::vector<std::vector<Endpoint>> endpoints{};  // by TargetId; sorted
  std::vector<http::SslContext> pod_tls{};         // the same; null where it is not asked for, or not to be had
  std::map<std::string, std::shared_ptr<Tally>> tallies{};              // by Service, for all targets
  std::map<std::string, http::SslContext> certificates{};               // by Secret; those that can be used
  std::map<std::string, std::shared_ptr<const Passwords>> passwords{};  // the same
  std::map<std::string, std::string> authorities{};                     // of ClientChecks; PEM
  ByName<http::SslContext> proofs{};  // by host: shown to who asks for the protocol acme-tls/1, and nothing more
  ByName<std::string> pages{};        // by host and path: the answers to ACME's HTTP-01, for anybody
  api::IngressSettings settings{};

  // The proxy adds these.
  std::map<std::vector<std::string>, std::shared_ptr<const Authorities>> trusted{};  // by ClientCheck::authorities
  AccessLog* log = nullptr;
};

}  // namespace skerry::ingress
