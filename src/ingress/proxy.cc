#include "ingress/proxy.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>

#include <cerrno>

#include "ingress/client_wire.h"
#include "os/fd.h"

namespace skerry::ingress {
namespace {

constexpr size_t kRoomForWires = 64 << 20;
constexpr int kAcceptedAtOnce = 32;

// Half of the descriptors stay for the rest of the process.
size_t room_for_wires() {
  rlimit files{1024, 1024};
  ::getrlimit(RLIMIT_NOFILE, &files);
  return static_cast<size_t>(std::min<rlim_t>(files.rlim_cur / 2, kRoomForWires / Wires::kSocketBytes)) *
         Wires::kSocketBytes;
}

union SocketAddress {
  sockaddr_in6 v6;
  sockaddr_in v4;
  sockaddr any;

  IpAddress ip() const {
    if (any.sa_family == AF_INET) return IpAddress::v4(ntohl(v4.sin_addr.s_addr));
    return IpAddress::from_bytes({reinterpret_cast<const char*>(&v6.sin6_addr), sizeof v6.sin6_addr}).unmapped();
  }
};

// Of both families, where the kernel has both.
Result<os::Fd> open_port(uint16_t port) {
  constexpr int kType = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, kOn = 1, kOff = 0;
  os::Fd fd(::socket(AF_INET6, kType, 0));
  SocketAddress address{};
  address.v6.sin6_family = fd ? AF_INET6 : AF_INET;
  address.v6.sin6_port = htons(port);
  if (fd) ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &kOff, sizeof kOff);
  else fd.reset(::socket(AF_INET, kType, 0));
  ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &kOn, sizeof kOn);
  ::setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &kOn, sizeof kOn);  // connections inherit it
  if (::bind(fd.get(), &address.any, sizeof address) != 0 || ::listen(fd.get(), SOMAXCONN) != 0)
    return errno_error("port " + std::to_string(port), errno);
  return fd;
}

class OpenPort final : public http::EventSource {
 public:
  OpenPort(Switchboard& board, os::Fd fd, http::SslContext tls)
      : board_(board), fd_(std::move(fd)), tls_(std::move(tls)) {}
  int fd() const { return fd_.get(); }

 private:
  void on_ready(uint32_t) override {
    for (int i = 0; i < kAcceptedAtOnce && accept(); i++) board_.wires.take_turns();
  }

  bool accept() {
    SocketAddress from{};
    socklen_t size = sizeof from;
    http::Transport transport(::accept4(fd(), &from.any, &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (transport.fd() < 0) {
      if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) rest();
      return false;
    }
    if (tls_ && !transport.use_tls(tls_, true)) return false;
    make_http1_client_wire(board_, std::move(transport), {from.ip(), from.ip().str(), tls_ != nullptr})->open(false);
    return true;
  }

  void rest() {
    loop().modify(fd(), 0);
    loop().set_deadline(*this, loop().now() + seconds(1));
  }
  void on_deadline() override { loop().modify(fd(), EPOLLIN); }
  void on_wake() override {}
  void on_stop() override { loop().remove(fd()); }
  http::EventLoop& loop() { return board_.wires.loop; }

  Switchboard& board_;
  const os::Fd fd_;
  const http::SslContext tls_;
};

}  // namespace

Proxy::Proxy(http::SslContext own) : board_{Wires(loop_, room_for_wires())}, own_(std::move(own)) {
  certificate_for_ = [&setup = board_.setup](std::string_view name) -> http::SslContext {
    const Host* host = setup.table->host(plain_host(name).value_or(""));
    const auto it = setup.certificates.find(host ? host->certificate.value_or("") : "");
    return it == setup.certificates.end() ? nullptr : it->second;
  };
  http::choose_by_name(own_, certificate_for_);
}

Result<std::unique_ptr<Proxy>> Proxy::start(const http::ServerTls& own_certificate) {
  http::SslContext own = TRY(http::make_server_context(own_certificate));
  std::unique_ptr<Proxy> proxy(new Proxy(std::move(own)));
  TRY(proxy->loop_.start());
  return proxy;
}

std::map<Port, std::string> Proxy::set(Setup setup) {
  std::map<Port, std::string> refused;
  const auto table = setup.table;
  loop_.post([this, next = std::make_shared<Setup>(std::move(setup))] { board_.set(std::move(*next)); });
  std::map<Port, int> before = std::exchange(ports_, {});
  for (const Door& door : table->doors) {
    if (ports_.contains(door.port) || ports_.insert(before.extract(door.port)).inserted) continue;
    auto fd = door.port.udp ? Error(Reason::kBadRequest, "UDP is not served") : open_port(door.port.number);
    if (!fd) {
      refused[door.port] = fd.error().message;
      continue;
    }
    ports_[door.port] = fd->get();
    loop_.post([this, port = std::make_shared<OpenPort>(board_, std::move(*fd), door.tls ? own_ : nullptr)] {
      loop_.add(port->fd(), EPOLLIN, port);
    });
  }
  for (const auto& [port, fd] : before) loop_.post([this, closed = fd] { loop_.remove(closed); });
  return refused;
}

}  // namespace skerry::ingress
