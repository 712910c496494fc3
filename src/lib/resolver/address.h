// Address: an IP address and, if it is link-local, the interface that it is on.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/ip_address.h"
#include "lib/os/socket_address.h"

namespace skerry::resolver {

struct Address {
  IpAddress ip;
  std::string interface {};  // a name or an index; empty for most addresses

  // "192.0.2.1", "2001:db8::1", "fe80::1%eth0". The interface need not exist.
  static std::optional<Address> parse(std::string_view text);
  std::string str() const;

  bool is_loopback() const;
  bool is_link_local() const;  // IPv6 only
  // The interface's index as it is now, or 0.
  uint32_t interface_index() const;
  os::SocketAddress with_port(uint16_t port) const { return {ip, port, interface_index()}; }

  friend auto operator<=>(const Address&, const Address&) = default;
};

}  // namespace skerry::resolver
