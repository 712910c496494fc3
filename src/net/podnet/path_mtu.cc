#include "net/podnet/path_mtu.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <string>

#include "lib/os/socket_address.h"

namespace skerry::network {
namespace {

constexpr int kProbesInRound = 3;  // each finds one more narrow link
constexpr std::chrono::seconds kAnswerTime{1}, kBetweenRounds{300};

}  // namespace

int PathMtu::look(Mtus& said, uint16_t port) {
  if (said.empty()) {
    *this = PathMtu();
    return 0;
  }
  const auto now = std::chrono::steady_clock::now();
  for (auto& entry : said)
    if (!known_.contains(entry.first)) {
      if (sent_ == 0) due_ = now;
      sent_ = 0;
    }
  if (now >= due_ && sent_ == kProbesInRound) {
    *this = PathMtu();
    due_ = now + kBetweenRounds;
  } else if (now >= due_) {
    for (auto& [to, mtu] : said) send(to, port, mtu);
    ++sent_;
    due_ = now + kAnswerTime;
  }
  for (auto& [to, mtu] : said)
    if (auto known = known_.find(to); known != known_.end()) mtu = std::min(mtu, known->second);
  known_ = said;
  return static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(due_ - now).count()) + 1;
}

// Zeroes, which are neither VXLAN nor WireGuard: the other end drops them.
void PathMtu::send(const IpAddress& to, uint16_t port, int mtu) {
  const os::SocketAddress address(to, port);
  os::Fd& socket = sockets_[to.is_v4()];
  if (!socket) {
    socket.reset(::socket(address.family(), SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const int whole = IP_PMTUDISC_DO, room = 4 << 20;
    if (to.is_v4()) setsockopt(socket.get(), IPPROTO_IP, IP_MTU_DISCOVER, &whole, sizeof whole);
    else setsockopt(socket.get(), IPPROTO_IPV6, IPV6_MTU_DISCOVER, &whole, sizeof whole);
    setsockopt(socket.get(), SOL_SOCKET, SO_SNDBUFFORCE, &room, sizeof room);
  }
  const std::string zeroes(static_cast<size_t>(std::max(0, mtu - (to.is_v4() ? 28 : 48))), '\0');
  (void)::sendto(socket.get(), zeroes.data(), zeroes.size(), 0, address.get(), address.size());
}

}  // namespace skerry::network
