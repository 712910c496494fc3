#include "tunnels.h"

#include <poll.h>
#include <sys/socket.h>

#include "kernel.h"
#include "lib/os/fd.h"
#include "lib/os/socket_address.h"

namespace skerry::sim {
namespace {

constexpr uint16_t kEndpointPort = 10250;
constexpr milliseconds kCallersPatience = seconds(10), kForEver{-1};

// Sends from `out` and adds to `in`, as soon as one of them can be done. False: it has ended, or nothing happens.
bool move_bytes(int fd, std::string& out, std::string& in, milliseconds patience) {
  pollfd wanted{fd, static_cast<short>(out.empty() ? POLLIN : POLLIN | POLLOUT), 0};
  if (::poll(&wanted, 1, static_cast<int>(patience.count())) <= 0) return false;
  if (wanted.revents == POLLOUT) {
    const ssize_t sent = ::send(fd, out.data(), out.size(), 0);
    if (sent > 0) out.erase(0, static_cast<size_t>(sent));
    return sent > 0;
  }
  char part[16 << 10];
  const ssize_t heard = ::recv(fd, part, sizeof part, 0);
  if (heard > 0) in.append(part, static_cast<size_t>(heard));
  return heard > 0;
}

void serve_endpoint(const std::string& name) {
  const int door = ::socket(AF_INET, SOCK_STREAM, 0);
  const os::SocketAddress address(IpAddress::v4(INADDR_LOOPBACK), kEndpointPort);
  if (::bind(door, address.get(), address.size()) != 0 || ::listen(door, 1) != 0) fail(name + " has no endpoint");
  start(*current(), [door, name] {
    for (pollfd knock{door, POLLIN, 0}; ::poll(&knock, 1, -1) > 0;)
      start(*current(), [fd = ::accept4(door, nullptr, nullptr, 0), name] {
        const os::Fd caller(fd);
        for (std::string bytes = name + "\n"; move_bytes(fd, bytes, bytes, kForEver);) {
        }
      });
  });
}

}  // namespace

NodeTunnel::NodeTunnel(const std::string& name, client::RemoteClient& uplink)
    : end_({.start = std::bind_front(&client::RemoteClient::start, &uplink),
            .endpoint_port = kEndpointPort,
            .is_own_pod = [](const IpAddress&, uint16_t) { return false; }}),
      on_return_(uplink, [this] { end_.is_back(); }) {
  serve_endpoint(name);
  if (const Status started = end_.start(); !started) fail(name + " has no tunnel: " + started.error().message);
}

bool call_through(const tunnel::ServerEnd& tunnels, const std::string& node, size_t size) {
  // Without an address there is no other way.
  const os::Fd line(tunnels.way_to({.node = node, .address = "", .is_endpoint = true})(kCallersPatience).fd);
  if (!line) return false;
  std::string out = chance().bytes(size), in;
  const std::string expected = node + "\n" + out;
  while (in.size() < expected.size() && move_bytes(line.get(), out, in, kCallersPatience)) {
  }
  if (!expected.starts_with(in)) fail("what comes through the tunnel of " + node + " is not what it has said");
  return in == expected;
}

}  // namespace skerry::sim
