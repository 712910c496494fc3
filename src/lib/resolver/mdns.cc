#include "lib/resolver/mdns.h"

#include <poll.h>

#include <algorithm>

#include "lib/base/random.h"
#include "lib/resolver/mdns_message.h"

namespace skerry::resolver {
namespace {

constexpr uint16_t kMdnsPort = 5353;
constexpr uint32_t kMdnsGroup = 0xe00000fb;  // 224.0.0.251
constexpr milliseconds kFirstRepeat{150}, kLaterRepeats{1000};
constexpr milliseconds kWaitForMore{30};  // A and AAAA may come in two packets
constexpr size_t kMaxMdnsAddresses = 16;

template <class T>
void set_option(const os::Fd& fd, int level, int name, const T& value) {
  ::setsockopt(fd.get(), level, name, &value, sizeof value);
}

os::Fd mdns_socket(bool ipv6) {
  os::Fd fd(::socket(ipv6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (ipv6) set_option(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 255);
  else set_option(fd, IPPROTO_IP, IP_MULTICAST_TTL, 255);
  return fd;
}

ip_mreqn group_on(uint32_t index) { return {{htonl(kMdnsGroup)}, {}, static_cast<int>(index)}; }

}  // namespace

MdnsQuery::MdnsQuery(std::string name, Families families) : name_(std::move(name)), families_(families) {
  for (const InterfaceAddress& one : lan_addresses()) {
    const auto same = [&](auto& other) { return other.index == one.index && other.ip.bits() == one.ip.bits(); };
    if (one.multicast && std::ranges::none_of(interfaces_, same)) interfaces_.push_back(one);
  }
  for (const bool ipv6 : {false, true})
    if (os::Fd fd = mdns_socket(ipv6))
      sockets_.push_back({std::move(fd), ipv6, static_cast<uint16_t>(SystemRandom().next())});
}

// The socket is bound to the group's address, so it takes no unicast packets away from avahi.
void MdnsQuery::join_group() {
  os::Fd fd = mdns_socket(false);
  set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  set_option(fd, IPPROTO_IP, IP_MULTICAST_ALL, 0);
  const os::SocketAddress group(IpAddress::v4(kMdnsGroup), kMdnsPort);
  if (::bind(fd.get(), group.get(), group.size()) != 0) return;
  for (const InterfaceAddress& one : interfaces_)
    if (one.ip.is_v4()) set_option(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, group_on(one.index));
  sockets_.push_back({std::move(fd), false, 0});
}

void MdnsQuery::send(const Socket& socket) const {
  const IpAddress group = socket.ipv6 ? *IpAddress::parse("ff02::fb") : IpAddress::v4(kMdnsGroup);
  for (const InterfaceAddress& one : interfaces_) {
    if (one.ip.bits() != group.bits()) continue;
    if (!socket.ipv6) set_option(socket.fd, IPPROTO_IP, IP_MULTICAST_IF, group_on(one.index));
    const os::SocketAddress to(group, kMdnsPort, socket.ipv6 ? one.index : 0);
    for (const bool ipv6 : {false, true}) {
      if (families_ == (ipv6 ? Families::kIpv4 : Families::kIpv6)) continue;
      const std::string packet = write_mdns_query(socket.id, name_, ipv6);
      ::sendto(socket.fd.get(), packet.data(), packet.size(), 0, to.get(), to.size());
    }
  }
}

void MdnsQuery::receive(const Socket& socket) {
  char packet[9000];
  os::SocketAddress from;
  socklen_t size = from.size();
  const ssize_t n = ::recvfrom(socket.fd.get(), packet, sizeof packet, 0, from.get(), &size);
  if (n <= 0 || from.port() != kMdnsPort) return;
  const uint32_t index = socket.ipv6 ? reinterpret_cast<const sockaddr_in6*>(from.get())->sin6_scope_id : 0;
  for (const IpAddress& ip : parse_mdns_response({packet, static_cast<size_t>(n)}, socket.id, name_)) {
    Address address{ip};
    if (families_ == (ip.is_v4() ? Families::kIpv6 : Families::kIpv4)) continue;
    if (address.is_loopback() || (address.is_link_local() && index == 0)) continue;
    if (address.is_link_local()) address.interface = std::to_string(index);
    if (found_.size() < kMaxMdnsAddresses && std::ranges::count(found_, address) == 0) found_.push_back(address);
  }
}

std::vector<Address> MdnsQuery::wait(milliseconds timeout) {
  if (interfaces_.empty()) return {};
  const SystemClock clock;
  MonoTime deadline = clock.mono() + timeout, send_at = clock.mono();
  for (MonoTime now = send_at; now < deadline; now = clock.mono()) {
    if (now >= send_at) {
      if (++rounds_ == 2) join_group();
      for (const Socket& socket : sockets_) send(socket);
      send_at = now + (rounds_ == 1 ? kFirstRepeat : kLaterRepeats);
    }
    std::vector<pollfd> fds;
    fds.reserve(sockets_.size());
    for (const Socket& socket : sockets_) fds.push_back({socket.fd.get(), POLLIN, 0});
    const auto left = std::chrono::ceil<milliseconds>(std::min(deadline, send_at) - now);
    ::poll(fds.data(), fds.size(), static_cast<int>(left.count()));
    for (size_t i = 0; i < fds.size(); ++i)
      if (fds[i].revents != 0) receive(sockets_[i]);
    if (!std::ranges::all_of(found_, &Address::is_link_local))
      deadline = std::min<MonoTime>(deadline, clock.mono() + kWaitForMore);
  }
  return found_;
}

}  // namespace skerry::resolver
