// MdnsQuery: looks up one name such as raspberrypi.local by Multicast DNS, on every LAN interface and in both families.
//
// It needs no avahi on this host and does not disturb one. It sends one-shot queries (RFC 6762, 5.1), which are
// answered by unicast. ufw and firewalld drop those answers, so it repeats them from port 5353, which is answered by
// multicast. For one thread.
#pragma once

#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/os/fd.h"
#include "lib/resolver/interfaces.h"
#include "lib/resolver/unicast.h"

namespace skerry::resolver {

class MdnsQuery {
 public:
  // `name` is valid, in lower case and has no trailing dot.
  MdnsQuery(std::string name, Families families);

  // Sends and repeats the query until there is an answer or `timeout` has passed. It may be called again, and then
  // also returns what has arrived in between.
  std::vector<Address> wait(milliseconds timeout);

 private:
  struct Socket {
    os::Fd fd;
    bool ipv6 = false;
    uint16_t id = 0;
  };

  void join_group();
  void send(const Socket& socket) const;
  void receive(const Socket& socket);

  const std::string name_;
  const Families families_;
  std::vector<InterfaceAddress> interfaces_;  // one for each interface and family
  std::vector<Socket> sockets_;
  int rounds_ = 0;
  std::vector<Address> found_;
};

}  // namespace skerry::resolver
