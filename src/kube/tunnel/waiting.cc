#include "kube/tunnel/waiting.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "lib/base/strings.h"

namespace skerry::tunnel {
namespace {

void set_option(int fd, int level, int name, int value) { (void)setsockopt(fd, level, name, &value, sizeof value); }

Error connect_error(int number) {
  return Error(Reason::kServiceUnavailable, "connect: " + to_lower(std::strerror(number)));
}

struct Connecting final : http::EventSource {
  std::shared_ptr<http::EventLoop> loop;
  os::Fd socket;
  std::function<void(Result<StreamPtr>)> done;

  void on_ready(uint32_t) override {
    int error = 0;
    socklen_t size = sizeof error;
    getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    loop->remove(socket.get());
    if (error != 0) return done(connect_error(error));
    done(stream_on(loop, std::move(socket)));
  }
  void on_wake() override {}
  void on_deadline() override {
    loop->remove(socket.get());
    done(Error(Reason::kServiceUnavailable, "i/o timeout"));
  }
  void on_stop() override { on_deadline(); }
};

}  // namespace

StreamPtr stream_on(const std::shared_ptr<http::EventLoop>& loop, os::Fd socket) {
  auto stream = std::make_shared<http::SocketStream>(loop, kStreamBound);
  stream->attach(http::Transport(socket.release()), "", nullptr, http::SocketStream::kRelayTimeout);
  return stream;
}

void connect_stream(const std::shared_ptr<http::EventLoop>& loop, const os::SocketAddress& to, bool near,
                    milliseconds patience, std::function<void(Result<StreamPtr>)> done) {
  os::Fd socket(::socket(to.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int fd = socket.get();
  if (socket) {
    set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  }
  if (socket && near) {
    // Else the kernel holds megabytes on both sides, and a writer before a slow link sees no progress for minutes.
    set_option(fd, IPPROTO_TCP, TCP_MAXSEG, 8 << 10);
    set_option(fd, SOL_SOCKET, SO_RCVBUF, 64 << 10);
    set_option(fd, SOL_SOCKET, SO_SNDBUF, 64 << 10);
  }
  if (!socket || (::connect(fd, to.get(), to.size()) != 0 && errno != EINPROGRESS))
    return loop->post([done = std::move(done), number = errno] { done(connect_error(number)); });
  auto connecting = std::make_shared<Connecting>();
  connecting->loop = loop;
  connecting->socket = std::move(socket);
  connecting->done = std::move(done);
  loop->add(fd, EPOLLOUT, connecting);
  loop->set_deadline(*connecting, loop->now() + patience);
}

void Timers::after(milliseconds delay, std::function<void()> work) {
  if (stopped_ || !loop_.in_loop()) return;
  due_.emplace(loop_.now() + delay, std::move(work));
  if (!timer_) {
    timer_.reset(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC));
    if (!timer_) return;  // until the next one comes
    loop_.add(timer_.get(), EPOLLIN, shared_from_this());
  }
  wind_up();
}

void Timers::wind_up() {
  itimerspec when{};
  if (!due_.empty()) {
    const int64_t ms = std::max<int64_t>(std::chrono::ceil<milliseconds>(due_.begin()->first - loop_.now()).count(), 1);
    when.it_value.tv_sec = static_cast<time_t>(ms / 1000);
    when.it_value.tv_nsec = static_cast<long>(ms % 1000 * 1'000'000);
  }
  timerfd_settime(timer_.get(), 0, &when, nullptr);  // which also takes back that it can be read
}

void Timers::on_ready(uint32_t) {
  while (!due_.empty() && due_.begin()->first <= loop_.now()) due_.extract(due_.begin()).mapped()();
  wind_up();
}

void Timers::on_stop() {
  stopped_ = true;
  due_.clear();
  loop_.remove(timer_.get());
}

}  // namespace skerry::tunnel
