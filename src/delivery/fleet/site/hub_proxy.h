// HubProxy: passes a request from a node to one feature of the hub (protocol/site_requests.h). Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "delivery/fleet/site/feature.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "lib/http/proxy.h"
#include "lib/os/fd.h"

namespace skerry::fleet {

class HubProxy {
 public:
  HubProxy(HubLink& link, std::string token_header, const Clock& clock);
  void stop();

  // That of the hub's welcome, or empty without a connection.
  void set_token(std::string token) { *token_.lock() = std::move(token); }
  bool has_token() const { return !token_.lock()->empty(); }

  // `request` is a new one, so that the hub gets none of the node's headers. It returns before the hub has answered.
  Status pass_on(http::Request request, http::ResponseWriter& writer, http::ProxyOptions options);

 private:
  // Returns at once, with a socket that leads to the hub as soon as that is reached, and is closed otherwise.
  Result<os::Fd> connect(const std::shared_ptr<http::EventLoop>& loop);

  HubLink& link_;
  const std::string token_header_;
  const os::Fd stop_;
  Guarded<std::string> token_;
  std::atomic<size_t> waiting_{0};
  Executor dials_;
};

}  // namespace skerry::fleet
