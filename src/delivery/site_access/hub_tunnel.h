// HubTunnel: the hub's end of one site's tunnel, in which each request has a channel.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "delivery/fleet/hub/door.h"
#include "delivery/site_access/multiplexer.h"
#include "lib/base/guarded.h"

namespace skerry::site_access {

inline constexpr seconds kSilenceTimeout{10};   // for a site that owes an answer and sends nothing
inline constexpr seconds kResponseTimeout{65};  // for a response's head; an API server gives up after a minute
inline constexpr seconds kIdleTimeout{30};      // for a tunnel without requests

// One request on its way to a site. It is passed from thread to thread, and only its current holder touches `socket`.
struct Exchange {
  // Ends it. If the client has no response yet, it gets this error.
  void fail(Error error);

  os::Fd socket;  // http::proxy() has the other end
  Guarded<std::optional<Error>> failure;
  std::atomic<bool> has_response{false};
};
using ExchangePtr = std::shared_ptr<Exchange>;

Error silent_site_error();

class HubTunnel : public std::enable_shared_from_this<HubTunnel> {
 public:
  // The tunnel ends with `visit`, so a site that is revoked loses it too. Any thread.
  static std::shared_ptr<HubTunnel> start(const std::shared_ptr<http::EventLoop>& loop, tunnel::StreamPtr connection,
                                          const fleet::VisitPtr& visit, std::shared_ptr<size_t> spare);

  // Returns false if the tunnel has closed. Any thread.
  bool add(const ExchangePtr& exchange);
  // To be called about once a second, on any thread. Returns false if the tunnel has closed.
  bool tick();

 private:
  struct Inbox {
    std::vector<ExchangePtr> exchanges{};
    bool is_closed = false;
  };
  struct Unanswered {
    ExchangePtr exchange;
    MonoTime since;
  };
  void open_channels();
  void open_channel(const ExchangePtr& exchange);
  void check_timeouts();
  void close();

  Guarded<Inbox> inbox_;
  std::shared_ptr<http::EventLoop> loop_;
  tunnel::StreamPtr connection_;
  std::weak_ptr<fleet::Visit> visit_;

  // The loop's thread only.
  std::shared_ptr<Multiplexer> multiplexer_;  // null once it has closed
  std::map<uint32_t, Unanswered> unanswered_;
  MonoTime heard_{}, used_{};
  bool is_stalled_ = false;  // A request has timed out, and nothing has come since.
};

}  // namespace skerry::site_access
