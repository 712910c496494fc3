#include <ifaddrs.h>
#include <net/if.h>
#include <poll.h>

#include <algorithm>

#include "kube/lan_discovery/lan.h"
#include "lib/base/machine_address.h"
#include "lib/base/random.h"
#include "lib/os/socket_address.h"

namespace skerry::lan {
namespace {

constexpr size_t kMaxWays = 16;
constexpr int kRounds = 3;

// A socket at one address of this machine, so that the answers come from addresses of its network.
struct Way {
  os::Fd socket;
  os::SocketAddress everybody;
};

// The bridge and the tunnels of any instance, as net/podnet/names.h calls them.
bool leads_to_pods(std::string_view link) {
  return link.starts_with("sk") && (link.ends_with("br") || link.ends_with("vx"));
}

std::vector<Way> open_ways() {
  std::vector<Way> ways;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return ways;
  for (const ifaddrs* a = all; a && ways.size() < kMaxWays; a = a->ifa_next) {
    if (!a->ifa_addr || !(a->ifa_flags & IFF_UP) || !(a->ifa_flags & IFF_BROADCAST)) continue;
    const int family = a->ifa_addr->sa_family;
    if ((family != AF_INET && family != AF_INET6) || leads_to_pods(a->ifa_name)) continue;
    const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    // A link-local address of IPv6 is of no use in a URL that is kept.
    if (family == AF_INET6 && reinterpret_cast<const sockaddr_in6*>(a->ifa_addr)->sin6_scope_id != 0) continue;
    os::Fd socket(::socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const int on = 1;
    (void)::setsockopt(socket.get(), SOL_SOCKET, SO_BROADCAST, &on, sizeof on);
    if (::bind(socket.get(), a->ifa_addr, size) != 0) continue;
    const IpAddress everybody = *IpAddress::parse(family == AF_INET ? "255.255.255.255" : "ff02::1");
    ways.push_back({std::move(socket), {everybody, kPort, ::if_nametoindex(a->ifa_name)}});
  }
  ::freeifaddrs(all);
  return ways;
}

void take_answer(int socket, const Packet& question, std::vector<Found>& found) {
  char bytes[kQuestionBytes];
  os::SocketAddress from;
  socklen_t size = from.size();
  const ssize_t got = ::recvfrom(socket, bytes, sizeof bytes, 0, from.get(), &size);
  const auto packet = decode({bytes, static_cast<size_t>(std::max<ssize_t>(got, 0))});
  if (!packet || !packet->answer || packet->nonce != question.nonce || packet->role != question.role) return;
  if (!question.cluster.empty() && packet->cluster != question.cluster) return;
  Found one{from.ip(), packet->port, packet->name, packet->cluster};
  size_t of_address = 0;
  for (const Found& other : found) {
    if (other == one) return;
    of_address += other.address == one.address;
  }
  if (one.port != 0 && may_be_a_machine(one.address) && of_address < kMaxFoundPerAddress && found.size() < kMaxFound)
    found.push_back(std::move(one));
}

}  // namespace

std::string Found::url() const {
  return "https://" + (address.is_v4() ? address.str() : "[" + address.str() + "]") + ":" + std::to_string(port);
}

std::vector<Found> ask(Role role, const std::string& cluster, milliseconds wait) {
  std::vector<Found> found;
  const std::vector<Way> ways = open_ways();
  std::vector<pollfd> sockets;
  for (const Way& way : ways) sockets.push_back({way.socket.get(), POLLIN, 0});
  const Packet question{false, role, SystemRandom().bytes(kNonceBytes), 0, cluster, ""};
  const std::string bytes = encode(question);
  const SystemClock clock;
  for (int round = 0; round < kRounds && !ways.empty(); ++round) {
    for (const Way& way : ways)
      (void)::sendto(way.socket.get(), bytes.data(), bytes.size(), 0, way.everybody.get(), way.everybody.size());
    const MonoTime end = clock.mono() + wait / kRounds;
    for (MonoTime now = clock.mono(); now < end; now = clock.mono()) {
      const auto left = std::chrono::ceil<milliseconds>(end - now);
      if (::poll(sockets.data(), sockets.size(), static_cast<int>(left.count())) <= 0) continue;
      for (const pollfd& socket : sockets)
        if (socket.revents) take_answer(socket.fd, question, found);
    }
  }
  return found;
}

}  // namespace skerry::lan
