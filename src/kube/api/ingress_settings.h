// What a server's settings say about the ingress proxies of all nodes. They learn it from the IngressCharter.
#pragma once

#include <vector>

#include "lib/base/ip_address.h"

namespace skerry::api {

struct IngressSettings {
  uint16_t http_port = 80, https_port = 443;   // of Ingresses
  std::vector<IpRange> proxy_protocol_from{};  // their TCP connections begin with a PROXY header
  std::vector<IpRange> forwarded_from{};       // their X-Forwarded-For, -Proto and -Port are believed
  bool access_log = false;
  IpAddress address{};                // The floating address, if there is one.
  bool servers_hold_address = false;  // It is also the API's address, so the servers elect its holder.
  bool operator==(const IngressSettings&) const = default;
};

}  // namespace skerry::api
