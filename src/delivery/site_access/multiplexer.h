// Multiplexer: a tunnel::Switchboard on one connection. Both ends of a tunnel have one. The loop's thread only.
#pragma once

#include <functional>
#include <memory>

#include "kube/tunnel/switchboard.h"
#include "kube/tunnel/waiting.h"

namespace skerry::site_access {

class Multiplexer : public std::enable_shared_from_this<Multiplexer> {
 public:
  struct Handlers {
    std::function<void(tunnel::Switchboard&, uint32_t channel)> called{};  // at the site
    std::function<void(size_t bytes)> received{}, sent{};
    std::function<void()> closed{};  // once, after all channels have ended
  };

  // It lives until `connection` has closed. `spare`: as for the Switchboard.
  static std::shared_ptr<Multiplexer> start(std::shared_ptr<http::EventLoop> loop, tunnel::StreamPtr connection,
                                            std::shared_ptr<size_t> spare, Handlers handlers);

  tunnel::Switchboard& channels() { return *channels_; }

 private:
  void send_soon();
  void send();

  std::shared_ptr<http::EventLoop> loop_;
  tunnel::StreamPtr connection_;
  std::shared_ptr<tunnel::Switchboard> channels_;
  Handlers handlers_;
  bool is_send_posted_ = false;
};

}  // namespace skerry::site_access
