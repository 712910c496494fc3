// SocketAddress: an address of either family and a port, as the calls for sockets take and tell them.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>
#include <cstring>

#include "lib/base/ip_address.h"

namespace skerry::os {

class SocketAddress {
 public:
  SocketAddress() = default;  // for the kernel to fill
  SocketAddress(const IpAddress& ip, uint16_t port, uint32_t link = 0) {
    in_.six.sin6_family = ip.is_v4() ? AF_INET : AF_INET6;
    in_.six.sin6_port = htons(port);  // at the same place in both
    const std::string bytes = ip.bytes();
    if (ip.is_v4()) std::memcpy(&in_.four.sin_addr, bytes.data(), 4);
    else std::memcpy(&in_.six.sin6_addr, bytes.data(), bytes.size());
    in_.six.sin6_scope_id = link;
  }
  // Where it is bound.
  static SocketAddress of_socket(int fd) {
    SocketAddress own;
    socklen_t size = own.size();
    (void)::getsockname(fd, own.get(), &size);
    return own;
  }

  int family() const { return in_.six.sin6_family; }
  IpAddress ip() const {
    if (family() == AF_INET) return IpAddress::from_bytes({reinterpret_cast<const char*>(&in_.four.sin_addr), 4});
    return IpAddress::from_bytes({reinterpret_cast<const char*>(&in_.six.sin6_addr), 16}).unmapped();
  }
  uint16_t port() const { return ntohs(in_.six.sin6_port); }
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&in_); }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&in_); }
  socklen_t size() const { return family() == AF_INET ? sizeof in_.four : sizeof in_.six; }

 private:
  union {
    sockaddr_in6 six;
    sockaddr_in four;
  } in_{};
};

}  // namespace skerry::os
