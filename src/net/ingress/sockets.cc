#include "net/ingress/sockets.h"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <cerrno>

#include "lib/http/transport.h"

namespace skerry::ingress {
namespace {

os::Fd new_socket(int family, bool udp) {
  return os::Fd(::socket(family, (udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

void set_option(const os::Fd& fd, int level, int name, int value = 1) {
  ::setsockopt(fd.get(), level, name, &value, sizeof value);
}

}  // namespace

IpAddress mapped(const IpAddress& address) {
  return address.is_v4() ? IpAddress::from_bytes(std::string(10, '\0') + "\xff\xff" + address.bytes()) : address;
}

Result<os::Fd> open_port(Port port) {
  os::Fd fd = new_socket(AF_INET6, port.udp);
  const bool both = static_cast<bool>(fd);
  if (both) set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  else fd = new_socket(AF_INET, port.udp);
  if (port.udp) {
    set_option(fd, both ? IPPROTO_IPV6 : IPPROTO_IP, both ? IPV6_RECVPKTINFO : IP_PKTINFO);
  } else {
    set_option(fd, SOL_SOCKET, SO_REUSEADDR);  // with UDP it would share the port
    set_option(fd, IPPROTO_TCP, TCP_NODELAY);  // connections inherit both
    http::limit_unsent_bytes(fd.get());
  }
  const os::SocketAddress address(IpAddress::from_bytes(std::string(both ? 16 : 4, '\0')), port.number);
  if (::bind(fd.get(), address.get(), address.size()) == 0 && (port.udp || ::listen(fd.get(), SOMAXCONN) == 0))
    return fd;
  const int why = errno;
  return errno_error((port.udp ? "UDP port " : "port ") + std::to_string(port.number), why);
}

os::Fd dial(const Endpoint& to, bool udp) {
  const os::SocketAddress address(to.address, to.port);
  os::Fd fd = new_socket(address.family(), udp);
  if (!udp) set_option(fd, IPPROTO_TCP, TCP_NODELAY);
  if (::connect(fd.get(), address.get(), address.size()) != 0 && errno != EINPROGRESS) fd.reset();
  return fd;
}

std::optional<Endpoint> original_destination(int socket, bool v4) {
  constexpr int kOriginalDestination = 80;  // SO_ORIGINAL_DST and IP6T_SO_ORIGINAL_DST
  os::SocketAddress address;
  socklen_t size = address.size();
  if (::getsockopt(socket, v4 ? SOL_IP : SOL_IPV6, kOriginalDestination, address.get(), &size) != 0)
    return std::nullopt;
  return endpoint_at(address);
}

void set_slow_keepalive(int socket) {
  constexpr int kOn = 1, kIdleSeconds = 30, kIntervalSeconds = 5;
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, &kIdleSeconds, sizeof kIdleSeconds);
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPINTVL, &kIntervalSeconds, sizeof kIntervalSeconds);
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &kOn, sizeof kOn);
}

PeerState peer_state(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  int queued = 0;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || ::ioctl(socket, SIOCOUTQ, &queued) != 0)
    return {};
  return {info.tcpi_state != TCP_SYN_SENT, info.tcpi_state == TCP_CLOSE, static_cast<size_t>(queued),
          std::max<int>(info.tcpi_retransmits, info.tcpi_probes)};
}

void set_fast_keepalive(int socket, bool on) {
  const auto set = [socket](int level, int name, int value) {
    ::setsockopt(socket, level, name, &value, sizeof value);
  };
  if (on) {
    set(IPPROTO_TCP, TCP_KEEPIDLE, 2);
    set(IPPROTO_TCP, TCP_KEEPINTVL, 1);
  }
  set(SOL_SOCKET, SO_KEEPALIVE, on ? 1 : 0);
}

}  // namespace skerry::ingress
