#include <cerrno>

#include "net/ingress/ports.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {
namespace {

constexpr int kAcceptedAtOnce = 32;

class TcpPort final : public http::EventSource {
 public:
  TcpPort(Wires& wires, Reception& reception, os::Fd fd) : wires_(wires), reception_(reception), fd_(std::move(fd)) {}

 private:
  void on_ready(uint32_t) override {
    for (int i = 0; i < kAcceptedAtOnce && accept(); i++) wires_.take_turns();
  }

  bool accept() {
    os::SocketAddress from;
    socklen_t size = from.size();
    http::Transport transport(::accept4(fd_.get(), from.get(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (transport.fd() < 0) {
      if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) rest();
      return false;
    }
    const Ends ends{endpoint_at(from), endpoint_at(os::SocketAddress::of_socket(transport.fd()))};
    reception_.take(std::move(transport), ends);
    return true;
  }

  void rest() {
    wires_.loop.modify(fd_.get(), 0);
    wires_.loop.set_deadline(*this, wires_.loop.now() + seconds(1));
  }
  void on_deadline() override { wires_.loop.modify(fd_.get(), EPOLLIN); }
  void on_wake() override {}
  void on_stop() override {
    const os::Fd fd = std::move(fd_);
    if (fd) wires_.loop.remove(fd.get());
  }

  Wires& wires_;
  Reception& reception_;
  os::Fd fd_;
};

}  // namespace

std::shared_ptr<http::EventSource> make_tcp_port(Wires& wires, Reception& reception, os::Fd fd) {
  return std::make_shared<TcpPort>(wires, reception, std::move(fd));
}

}  // namespace skerry::ingress
