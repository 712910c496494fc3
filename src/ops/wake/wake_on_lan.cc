#include "ops/wake/wake_on_lan.h"

#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/if_packet.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <charconv>

#include "lib/base/strings.h"
#include "lib/os/socket_address.h"

namespace skerry::wake {
namespace {

constexpr uint16_t kEtherType = 0x0842;
constexpr size_t kMacBytes = 6, kRepetitions = 16, kLongestName = 253, kMostPacketsAtOnce = 256;

IpAddress ip_in(const sockaddr* address) {
  if (address == nullptr || (address->sa_family != AF_INET && address->sa_family != AF_INET6)) return {};
  os::SocketAddress copy;
  std::memcpy(copy.get(), address, address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
  return copy.ip();
}

sockaddr_ll broadcast_address(const Interface& interface) {
  sockaddr_ll address{};
  address.sll_family = AF_PACKET;
  address.sll_protocol = htons(kEtherType);
  address.sll_ifindex = interface.index;
  address.sll_halen = kMacBytes;
  std::memset(address.sll_addr, 0xff, kMacBytes);
  return address;
}

// It receives nothing until it is bound.
Result<os::Fd> packet_socket() {
  os::Fd socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket) return errno_error("cannot open a packet socket", errno);
  return socket;
}

}  // namespace

std::vector<Interface> interfaces_for(const std::vector<std::string>& addresses) {
  std::vector<Interface> found;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return found;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    const IpAddress own = ip_in(one->ifa_addr);
    if (!own || (one->ifa_flags & IFF_BROADCAST) == 0) continue;
    int bits = 0;
    for (const char byte : ip_in(one->ifa_netmask).bytes()) bits += std::popcount(static_cast<unsigned char>(byte));
    const std::string label = one->ifa_name, name = label.substr(0, label.find(':'));
    for (const std::string& text : addresses) {
      const IpAddress address = IpAddress::parse(text).value_or(IpAddress());
      if (IpRange(own, bits).contains(address) && std::ranges::count(found, name, &Interface::name) == 0)
        found.insert(address == own ? found.begin() : found.end(),
                     {name, static_cast<int>(::if_nametoindex(name.c_str()))});
    }
  }
  ::freeifaddrs(all);
  return found;
}

Result<std::string> enable_magic_packets(const Interface& interface) {
  const os::Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket) return errno_error("cannot open a socket", errno);
  ifreq request{};
  interface.name.copy(request.ifr_name, IFNAMSIZ - 1);
  ethtool_wolinfo setting{};
  const auto ethtool = [&](uint32_t command) {
    setting.cmd = command;
    request.ifr_data = reinterpret_cast<char*>(&setting);
    return ::ioctl(socket.get(), SIOCETHTOOL, &request) == 0;
  };
  if (!ethtool(ETHTOOL_GWOL) || (setting.supported & WAKE_MAGIC) == 0)
    return Error(Reason::kInvalid, "its interface " + interface.name + " does not support Wake-on-LAN");
  if ((setting.wolopts & WAKE_MAGICSECURE) != 0)
    return Error(Reason::kInvalid, "its interface " + interface.name + " requires a SecureOn password to wake");
  if ((setting.wolopts & WAKE_MAGIC) == 0) {
    setting.wolopts |= WAKE_MAGIC;
    if (!ethtool(ETHTOOL_SWOL) || !ethtool(ETHTOOL_GWOL) || (setting.wolopts & WAKE_MAGIC) == 0)
      return Error(Reason::kInvalid, "Wake-on-LAN cannot be enabled on its interface " + interface.name);
  }
  if (::ioctl(socket.get(), SIOCGIFHWADDR, &request) != 0)
    return errno_error("cannot read the MAC address of " + interface.name, errno);
  std::string mac;
  for (size_t i = 0; i < kMacBytes; ++i) mac += (i == 0 ? "" : ":") + hex_encode({request.ifr_hwaddr.sa_data + i, 1});
  return mac;
}

std::string magic_packet(std::string_view mac, std::string_view sender) {
  std::string address;
  for (const std::string_view part : split(mac, ':')) {
    uint8_t byte = 0;
    if (part.size() != 2 || std::from_chars(part.data(), part.data() + 2, byte, 16).ptr != part.data() + 2) return "";
    address += static_cast<char>(byte);
  }
  if (address.size() != kMacBytes) return "";
  std::string packet(kMacBytes, '\xff');
  for (size_t i = 0; i < kRepetitions; ++i) packet += address;
  return packet.append(sender);
}

std::optional<std::string> sender_of(std::string_view packet, std::string_view mac) {
  const std::string pattern = magic_packet(mac, "");
  if (pattern.empty() || !packet.starts_with(pattern)) return std::nullopt;
  const std::string_view name = packet.substr(pattern.size());
  if (name.empty() || name.size() > kLongestName ||
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") != std::string_view::npos)
    return std::nullopt;
  return std::string(name);
}

Status broadcast(const Interface& interface, const std::string& packet) {
  const Result<os::Fd> socket = packet_socket();
  if (!socket) return socket.error();
  const sockaddr_ll to = broadcast_address(interface);
  if (::sendto(socket->get(), packet.data(), packet.size(), 0, reinterpret_cast<const sockaddr*>(&to), sizeof to) < 0)
    return errno_error("cannot send a magic packet on " + interface.name, errno);
  return {};
}

Result<os::Fd> listen_on(const Interface& interface) {
  Result<os::Fd> socket = packet_socket();
  if (!socket) return socket;
  const sockaddr_ll address = broadcast_address(interface);
  if (::bind(socket->get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return errno_error("cannot listen for magic packets on " + interface.name, errno);
  return socket;
}

std::vector<std::string> receive_senders(const os::Fd& listener, std::string_view mac) {
  std::vector<std::string> senders;
  char packet[512];
  for (size_t i = 0; i < kMostPacketsAtOnce; ++i) {
    const ssize_t size = ::recv(listener.get(), packet, sizeof packet, 0);
    if (size < 0) break;
    if (auto sender = sender_of({packet, static_cast<size_t>(size)}, mac)) senders.push_back(std::move(*sender));
  }
  return senders;
}

}  // namespace skerry::wake
