// HeldTunnel: one node's tunnel at the server that holds it. The loop's thread only.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "kube/tunnel/pace.h"
#include "kube/tunnel/switchboard.h"
#include "kube/tunnel/waiting.h"
#include "lib/http/server.h"

namespace skerry::tunnel {

class HeldTunnel : public std::enable_shared_from_this<HeldTunnel> {
 public:
  // A node that acknowledges nothing of what it was sent for between one and two of these is gone.
  static constexpr milliseconds kSilence = seconds(15);

  // References outlive the loop's thread. `ended` is told once.
  HeldTunnel(http::EventLoop& loop, Timers& timers, std::function<void()> ended)
      : loop_(loop), timers_(timers), ended_(std::move(ended)) {}

  // What the server says goes there. First of all.
  void start(std::shared_ptr<http::ResponseStream> stream, const std::shared_ptr<size_t>& spare);
  // Pieces may come in any order.
  void take_piece(uint64_t number, std::string bytes);
  void end();
  Switchboard& board() { return *board_; }

 private:
  void send();
  void watch();

  http::EventLoop& loop_;
  Timers& timers_;
  const std::function<void()> ended_;
  std::shared_ptr<Switchboard> board_;
  std::shared_ptr<http::ResponseStream> stream_;  // null: ended
  std::map<uint64_t, std::string> early_;
  uint64_t next_piece_ = 0;
  size_t unheard_ = 0, pace_ = Pace::kFirst;
  bool sends_soon_ = false, watching_ = false;
};

}  // namespace skerry::tunnel
