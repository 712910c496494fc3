// The check of a host that is reached through the forward proxy, where GuardedClient sees only the proxy's address.
#pragma once

#include "lib/http/guarded_client.h"
#include "lib/http/host_location.h"
#include "lib/http/outbound.h"

namespace skerry::http {

// The proxy is the administrator's and needs no permission, but it must not carry a call to a forbidden host. A name
// that is allowed whatever its address is not looked up: behind a proxy there may be no name server. May block.
inline Status check_proxied_host(const std::string& host, const std::function<Status(const IpAddress&)>& may_connect) {
  if (const auto literal = IpAddress::parse(host)) return may_connect(*literal);
  Status by_name = may_connect(IpAddress::v4(0));
  if (by_name) return {};
  const std::vector<IpAddress> addresses = addresses_of_host(host);
  for (const IpAddress& address : addresses) TRY(may_connect(address));
  return addresses.empty() ? by_name : Status();
}

// Settles the route of a request to `host`. If it is through a proxy, the host is checked now, and the proxy never.
inline Status check_route(const std::string& host, const std::string& url, ClientOptions& options,
                          GuardedClient::Guard& guard) {
  if (TRY(select_proxy(options.proxy, url)).empty()) {
    options.proxy.clear();
    return {};
  }
  TRY(check_proxied_host(host, guard.may_connect));
  guard.may_connect = [](const IpAddress&) { return Status(); };
  return {};
}

}  // namespace skerry::http
