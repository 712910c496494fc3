#include "ops/migrate/fence.h"

#include <linux/netlink.h>
#include <poll.h>

#include <cerrno>

#include "lib/http/dial.h"
#include "lib/os/fd.h"
#include "lib/os/socket_address.h"
#include "net/podnet/nftables.h"

namespace skerry::migrate {
namespace {

constexpr char kFenceTable[] = "skerry_migration";
constexpr uint32_t kFenceMark = network::kAdmissionMark;

// Sets errno if it returns no socket.
os::Fd connect_marked(const IpAddress& ip, uint16_t port, uint32_t mark) {
  constexpr int kTimeoutMs = 3000;
  const os::SocketAddress address(ip, port);
  os::Fd socket(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket || ::setsockopt(socket.get(), SOL_SOCKET, SO_MARK, &mark, sizeof mark) != 0) return {};
  int error = ::connect(socket.get(), address.get(), address.size()) == 0 ? 0 : errno;
  if (pollfd wait{socket.get(), POLLOUT, 0}; error == EINPROGRESS && ::poll(&wait, 1, kTimeoutMs) == 1) {
    socklen_t size = sizeof error;
    (void)::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  }
  if (error != 0) socket.reset();
  errno = error;
  return socket;
}

}  // namespace

Status close_api_port(uint16_t port) {
  using network::Rule;
  const Rule own = Rule().connection_mark_is(kFenceMark).accept();
  // The reset that refuses a connection has the state "related", and must leave.
  constexpr uint32_t kAllButResets = Rule::kEstablished | Rule::kNew | Rule::kInvalid | Rule::kUntracked;
  const std::vector<network::Chain> chains = {
      {.name = "input",
       .hook = network::Hook::kInput,
       .rules = {own, Rule().protocol(IPPROTO_TCP).destination_port(port).reject(IPPROTO_TCP)}},
      {.name = "output",
       .hook = network::Hook::kOutput,
       .rules = {Rule().mark_is(kFenceMark).add_connection_mark(kFenceMark), own,
                 Rule().protocol(IPPROTO_TCP).source_port(port).connection_state(kAllButResets).drop()}}};
  network::Netlink netlink = TRY(network::Netlink::open(NETLINK_NETFILTER));
  Status closed = network::replace_table(netlink, kFenceTable, chains);
  if (!closed) closed.error().message = "cannot close k3s's API port with nftables: " + closed.error().message;
  return closed;
}

Status open_api_port() {
  network::Netlink netlink = TRY(network::Netlink::open(NETLINK_NETFILTER));
  return network::remove_table(netlink, kFenceTable);
}

http::FindDetour detour_through_fence(const std::string& url) {
  const auto parts = http::parse_url(url);
  if (!parts) return nullptr;
  const auto ip = IpAddress::parse(parts->host == "localhost" ? "127.0.0.1" : parts->host);
  if (!ip) return nullptr;
  return [ip = *ip, port = parts->port](milliseconds) {
    return http::Detour{connect_marked(ip, port, kFenceMark).release(), [] { return std::string(); }};
  };
}

bool refuses_connections(const std::string& address, uint16_t port) {
  const auto ip = IpAddress::parse(address);
  return ip && !connect_marked(*ip, port, 0) && errno == ECONNREFUSED;
}

}  // namespace skerry::migrate
