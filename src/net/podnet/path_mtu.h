// PathMtu: how large a packet may be on its way to machines behind routers.
//
// Tunnels let their packets be cut into fragments, so they never hear of a narrow link; but fragments are slow, and
// many a firewall drops them. This sends packets that must not be cut, a few times in a row. A router that cannot pass
// one on says what it could, and the kernel notes that with the route. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "lib/base/ip_address.h"
#include "lib/os/fd.h"

namespace skerry::network {

class PathMtu {
 public:
  using Mtus = std::map<IpAddress, int>;

  // `said`: what the kernel says now of each such machine. It is lowered to what is known. Sends to `port` if it is
  // time to. Gives the milliseconds after which to call again; 0: never.
  int look(Mtus& said, uint16_t port);

 private:
  void send(const IpAddress& to, uint16_t port, int mtu);

  Mtus known_;    // the kernel forgets after ten minutes, so only a round that has ended raises these
  int sent_ = 0;  // in this round
  std::chrono::steady_clock::time_point due_;
  os::Fd sockets_[2];  // by family, during a round: without its socket the kernel does not believe an answer
};

}  // namespace skerry::network
