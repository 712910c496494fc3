#include "delivery/fleet/hub/relay.h"

#include <netinet/tcp.h>

#include <cerrno>

#include "lib/http/proxy.h"
#include "lib/http/socket_stream.h"
#include "lib/os/fd.h"

namespace skerry::fleet {
namespace {

constexpr seconds kRelayConnectTimeout{3};
constexpr size_t kRelayPendingBytes = 256 << 10;  // splice() stops reading well before that
constexpr int kAcceptsPerRound = 64;

void set_socket_option(int fd, int level, int name, int value) { ::setsockopt(fd, level, name, &value, sizeof value); }

// The loop's thread only. It owns the accepted streams, to count them.
class RelayListener final : public http::EventSource,
                            public http::StreamOwner,
                            public std::enable_shared_from_this<RelayListener> {
 public:
  RelayListener(std::shared_ptr<http::EventLoop> loop, os::Fd socket, const os::SocketAddress& leader)
      : loop_(std::move(loop)), socket_(std::move(socket)), leader_(leader) {}

  void open() { loop_->add(socket_.get(), EPOLLIN, shared_from_this()); }

 private:
  void on_ready(uint32_t /*events*/) override {
    for (int i = 0; i < kAcceptsPerRound; ++i) {
      const int fd = ::accept4(socket_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (fd >= 0) {
        pass_on(http::Transport(fd));
      } else if (errno != EINTR && errno != ECONNABORTED) {
        if (errno != EAGAIN) pause_accepting();
        return;
      }
    }
  }
  void on_deadline() override { loop_->modify(socket_.get(), EPOLLIN); }
  void on_wake() override {}
  void on_stop() override {
    const auto self = shared_from_this();
    loop_->remove(socket_.get());
    socket_.reset();
  }
  void on_stream_change() override {}
  void on_stream_end() override { --connections_; }

  // Without free descriptors the socket would stay readable, and the loop would spin.
  void pause_accepting() {
    loop_->modify(socket_.get(), 0);
    loop_->set_deadline(*this, loop_->now() + seconds(1));
  }

  // The leader closes connections that are idle or never authenticate, and that closes the site's side as well.
  void pass_on(http::Transport from_site) {
    if (connections_ >= Relay::kMaxConnections) return;
    ++connections_;
    set_socket_option(from_site.fd(), IPPROTO_TCP, TCP_NODELAY, 1);
    // As on the leader, this keeps a NAT's mapping for sites with long heartbeats.
    set_socket_option(from_site.fd(), SOL_SOCKET, SO_KEEPALIVE, 1);
    set_socket_option(from_site.fd(), IPPROTO_TCP, TCP_KEEPIDLE, 60);
    const auto site = std::make_shared<http::SocketStream>(loop_, kRelayPendingBytes);
    site->attach(std::move(from_site), "", shared_from_this());
    sockaddr_storage address{};
    std::memcpy(&address, leader_.get(), leader_.size());
    http::splice(site, http::SocketStream::connect(loop_, address, leader_.size(), nullptr, "", kRelayConnectTimeout,
                                                   kRelayPendingBytes));
  }

  const std::shared_ptr<http::EventLoop> loop_;
  os::Fd socket_;
  const os::SocketAddress leader_;
  size_t connections_ = 0;
};

}  // namespace

Result<std::unique_ptr<Relay>> Relay::start(const os::SocketAddress& own, const os::SocketAddress& leader) {
  os::Fd socket(::socket(own.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket) return errno_error("socket", errno);
  set_socket_option(socket.get(), SOL_SOCKET, SO_REUSEADDR, 1);
  if (own.family() == AF_INET6) set_socket_option(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (::bind(socket.get(), own.get(), own.size()) != 0 || ::listen(socket.get(), SOMAXCONN) != 0)
    return errno_error("listen on port " + std::to_string(own.port()), errno);
  std::unique_ptr<Relay> relay(new Relay);
  TRY(relay->loop_->start());
  const auto listener = std::make_shared<RelayListener>(relay->loop_, std::move(socket), leader);
  relay->loop_->post([listener] { listener->open(); });
  return relay;
}

}  // namespace skerry::fleet
