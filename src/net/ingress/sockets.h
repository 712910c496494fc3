// The proxy's sockets, of both families. None of them blocks.
#pragma once

#include "lib/os/fd.h"
#include "lib/os/socket_address.h"
#include "net/ingress/setup.h"

namespace skerry::ingress {

inline Endpoint endpoint_at(const os::SocketAddress& address) { return {address.ip(), address.port()}; }

// "::ffff:10.0.0.7" for "10.0.0.7"; one of IPv6 as it is.
IpAddress mapped(const IpAddress& address);

// On all addresses, and of both families where the kernel has both. Datagrams come with the address they were sent to.
Result<os::Fd> open_port(Port port);
// Connecting. None if that fails at once.
os::Fd dial(const Endpoint& to, bool udp);

// Where a connection was going before the kernel redirected it.
std::optional<Endpoint> original_destination(int socket, bool v4);
// An idle connection is probed after 30 seconds, and given up after 45 more without a response.
void set_slow_keepalive(int socket);

// What the kernel knows about the other end of a TCP connection.
struct PeerState {
  bool connected = false;     // the TCP handshake is complete
  bool closed = false;        // by both sides, a reset or a timeout
  size_t unacknowledged = 0;  // bytes, including unsent ones
  int missed_in_a_row = 0;    // retransmissions or probes without a response
};
PeerState peer_state(int socket);
// While this is on, an idle connection is probed after two seconds, and then every second until the peer responds.
void set_fast_keepalive(int socket, bool on);

}  // namespace skerry::ingress
