#include "net/dns/host_access.h"

#include <netinet/in.h>

#include <cerrno>

#include "lib/os/files.h"
#include "lib/resolver/resolver.h"

namespace skerry::dns {

Result<os::Fd> open_server_socket(const os::SocketAddress& address, bool is_udp, bool shares_port) {
  constexpr int kOn = 1, kBacklog = 64;
  os::Fd fd(::socket(address.family(), (is_udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &kOn, sizeof kOn);
  ::setsockopt(fd.get(), SOL_IP, IP_FREEBIND, &kOn, sizeof kOn);
  if (shares_port) ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEPORT, &kOn, sizeof kOn);
  if (::bind(fd.get(), address.get(), address.size()) == 0 && (is_udp || ::listen(fd.get(), kBacklog) == 0)) return fd;
  const int error = errno;
  return errno_error(
      "DNS: bind " + address.ip().str() + (is_udp ? " UDP" : " TCP") + " port " + std::to_string(address.port()),
      error);
}

std::string ResolvConfReader::operator()() {
  text_ = os::read_file(path_).value_or(text_);
  std::string text = text_;
  const bool is_hosts_own = path_ == "/etc/resolv.conf" || path_ == "/run/systemd/resolve/resolv.conf";
  if (is_hosts_own && resolver::ResolvConf::parse(text).servers.empty())
    for (const resolver::Address& server : resolver::default_servers()) text += "\nnameserver " + server.str();
  return text;
}

}  // namespace skerry::dns
