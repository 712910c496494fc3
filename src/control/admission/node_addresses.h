// Which addresses a node may report although another node reports them too. Pure.
//
// A node's addresses decide only where its own traffic is sent. Logs, exec and peers are verified by the node's name,
// and pod ranges are assigned by the server, so sharing an address gives a node nothing of the other node's.
#pragma once

#include <set>
#include <string>

#include "lib/base/ip_address.h"
#include "lib/json/json.h"

namespace skerry::admission {

struct NodeAddresses {
  std::set<IpAddress> internal, external;
  std::string zone;
  bool is_server = false;
  // Ready. A server counts until its heartbeats stop, because the control plane runs there also while it is not Ready.
  bool is_live = false;

  static NodeAddresses of(const Json& node);
  bool has(const IpAddress& ip) const { return internal.contains(ip) || external.contains(ip); }
};

// May `claimant` report `ip`, given what `holder`, another node, reports?
//
// A private InternalIP may be shared: two sites use the same range, or DHCP has moved the address and the holder's
// status is out of date. A server's is shared only with another server, or with a node that names another site by its
// zone or its ExternalIP. Any other address belongs to its holder for as long as that is live.
bool may_claim(const NodeAddresses& claimant, const IpAddress& ip, const NodeAddresses& holder);

}  // namespace skerry::admission
