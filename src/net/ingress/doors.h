// Doors: the ports of the proxy, and who listens behind them. Part of the Table, so it knows no kind of the API.
//
//   a connection   -> Door       by its port and the local address it came to
//   a name (SNI)   -> Listener   a door with TLS; of a request's Host the same is asked again
//   then           -> a site's hosts and routes (HTTP), or a Stream (bytes and datagrams as they are)
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/ip_address.h"

namespace skerry::ingress {

using TargetId = size_t;  // in Table::targets
using SiteId = size_t;    // in Table::sites

// Keys are "shop.example", "*.example" and "" for all others.
template <class T>
using ByName = std::map<std::string, T, std::less<>>;

// The name itself, else the longest wildcard over it (of any number of labels), else "".
template <class T>
const T* most_specific(const ByName<T>& all, std::string_view name) {
  auto it = all.find(name);
  if (all.size() > all.count(""))
    for (size_t dot = 0; it == all.end() && (dot = name.find('.', dot + 1)) != name.npos;)
      it = all.find(std::string("*").append(name.substr(dot)));
  if (it == all.end()) it = all.find("");
  return it == all.end() ? nullptr : &it->second;
}

bool is_among(const std::vector<IpRange>& ranges, const IpAddress& address);

// Where connections, or the datagrams of one client, go.
struct Stream {
  struct Share {
    std::optional<TargetId> target{};  // none: a backend that cannot be used; its share is refused
    uint32_t weight = 1;
  };
  std::vector<Share> shares{};
  int proxy_protocol = 0;  // 1 or 2: pods are told the client's address in that version. Not for UDP
  std::vector<IpRange> allowed{}, denied{};
  mutable uint64_t turn = 0;  // only the proxy's thread asks

  std::optional<TargetId> next_target() const;
  bool lets_in(const IpAddress& client) const;
};

// Clients are asked for a certificate.
struct ClientCheck {
  enum class Demand {
    kValid,         // else the handshake fails
    kValidIfGiven,  // a client may have none
    kNothing,       // any or none passes
  } demand = Demand::kValid;
  std::vector<std::string> authorities{};  // in Setup::authorities. If none of them can be used, nothing is valid
  int depth = 8;                           // of certificates between the client's and an authority's
  bool tell_certificate = false;           // pods get it whole, beside its names
  auto operator<=>(const ClientCheck&) const = default;
};

struct Listener {
  enum class Kind {
    kHttp,         // at a door with TLS: HTTPS
    kPassthrough,  // only at a door with TLS
    kStream,       // at a door with TLS it is terminated
  } kind = Kind::kHttp;
  // In Setup::certificates. A client gets the first that is for the name it asks for and that it can verify, else the
  // first. If none can be used, handshakes fail.
  std::vector<std::string> certificates{};
  std::optional<ClientCheck> clients{};
  SiteId site = 0;           // of kHttp
  ByName<Stream> streams{};  // of the others: by SNI; without TLS only ""
};

struct Port {
  uint16_t number = 0;
  bool udp = false;
  auto operator<=>(const Port&) const = default;
};

struct Door {
  Port port{};  // of the node; open on all its addresses, of both families
  // A connection to one of these belongs to this door. Empty: what no other door of the port takes.
  std::vector<IpAddress> addresses{};
  uint16_t public_port = 0;  // what clients have dialled, if a Service stands before it; 0: the same
  bool tls = false;
  // By their host names. Without TLS: either all are kHttp, or there is one kStream under "".
  ByName<Listener> listeners{};
  // Table::hosts are served here too: those with a name before all listeners.
  bool ingresses = false;
  bool of_mesh = false;  // It has no listeners (mesh_ports.h).
};

}  // namespace skerry::ingress
