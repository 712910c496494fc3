// AgentEnd: keeps a node's tunnel open, and connects what the server calls for through it.
//
// Threads: one of its own, which sleeps while nothing goes through. Calls from anywhere.
#pragma once

#include <functional>
#include <memory>

#include "lib/base/ip_address.h"
#include "lib/base/result.h"
#include "lib/http/client.h"

namespace skerry::tunnel {

class AgentEnd {
 public:
  struct Parts {
    // Begins a request on the node's connection; its URL is a path. An Error: the server is away, until is_back().
    std::function<Result<std::unique_ptr<http::StreamClient::Handle>>(http::ClientRequest,
                                                                      http::StreamClient::Callbacks)>
        start;
    uint16_t endpoint_port = 0;  // of the node's own, on the loopback address
    // Nothing else is dialled than that, and this.
    std::function<bool(const IpAddress&, uint16_t port)> is_own_pod;
  };
  explicit AgentEnd(Parts parts);
  ~AgentEnd();

  Status start();
  void is_back();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace skerry::tunnel
