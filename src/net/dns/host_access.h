// What the DNS server needs from the host. In the sandbox, its broker runs these functions.
#pragma once

#include <string>

#include "lib/base/result.h"
#include "lib/os/fd.h"
#include "lib/os/socket_address.h"

namespace skerry::dns {

// A TCP socket also listens. Only sockets that the same user has created can share a port.
Result<os::Fd> open_server_socket(const os::SocketAddress& address, bool is_udp, bool shares_port);

// Reads a resolv.conf again and again.
class ResolvConfReader {
 public:
  explicit ResolvConfReader(std::string path) : path_(std::move(path)) {}
  // Its last text while it is being replaced. The host's own file gets the default servers if it names none.
  std::string operator()();

 private:
  std::string path_, text_;
};

}  // namespace skerry::dns
