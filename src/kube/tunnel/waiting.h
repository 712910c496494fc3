// What waits on an event loop without a thread: timers, and connections that are being made. The loop's thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "lib/base/result.h"
#include "lib/http/event_loop.h"
#include "lib/http/socket_stream.h"
#include "lib/os/fd.h"
#include "lib/os/socket_address.h"

namespace skerry::tunnel {

using StreamPtr = std::shared_ptr<http::ByteStream>;

inline constexpr size_t kStreamBound = 1 << 20;  // of what waits in a stream: more than any channel's window

// A stream, not started yet, on a socket that is connected.
StreamPtr stream_on(const std::shared_ptr<http::EventLoop>& loop, os::Fd socket);

// `done` is called once, and never from within. An Error is in the words of http::SocketStream. `near`: the other end
// is on this machine.
void connect_stream(const std::shared_ptr<http::EventLoop>& loop, const os::SocketAddress& to, bool near,
                    milliseconds patience, std::function<void(Result<StreamPtr>)> done);

// More exact than the loop's deadlines, and for those who have no socket. Nothing is called once the loop stops.
class Timers final : public http::EventSource, public std::enable_shared_from_this<Timers> {
 public:
  explicit Timers(http::EventLoop& loop) : loop_(loop) {}
  void after(milliseconds delay, std::function<void()> work);

 private:
  void on_ready(uint32_t) override;
  void on_wake() override {}
  void on_stop() override;
  void wind_up();

  http::EventLoop& loop_;
  os::Fd timer_;  // from the first use on
  bool stopped_ = false;
  std::multimap<MonoTime, std::function<void()>> due_;
};

}  // namespace skerry::tunnel
