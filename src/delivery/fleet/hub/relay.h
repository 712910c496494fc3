// Relay: the sites' port on a hub that does not lead. It passes each TCP connection to the leader, and TLS ends there.
//
// So any hub's address works for a site that knows only one, and a load balancer need not know which hub leads.
// Threads: one event loop. The destructor closes the port and all connections.
#pragma once

#include <memory>

#include "lib/base/result.h"
#include "lib/http/event_loop.h"
#include "lib/os/socket_address.h"

namespace skerry::fleet {

class Relay {
 public:
  static constexpr size_t kMaxConnections = 50000;

  static Result<std::unique_ptr<Relay>> start(const os::SocketAddress& own, const os::SocketAddress& leader);
  ~Relay() { loop_->stop(); }

 private:
  Relay() = default;
  const std::shared_ptr<http::EventLoop> loop_ = std::make_shared<http::EventLoop>();
};

}  // namespace skerry::fleet
