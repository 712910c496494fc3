#include "net/proxy/health_port.h"

#include "kube/api/object.h"
#include "lib/os/socket_address.h"

namespace skerry::proxy {

class HealthPort::Asker final : public http::EventSource {
 public:
  Asker(std::shared_ptr<HealthPort> port, os::Fd socket) : port_(std::move(port)), socket_(std::move(socket)) {}

  void on_ready(uint32_t) override {
    constexpr size_t kLongestRequest = 8192;
    char* bytes = port_->loop_.scratch();
    const ssize_t n = recv(socket_.get(), bytes, kLongestRequest, 0);
    if (n < 0 && errno == EAGAIN) return;
    if (n <= 0 || request_.append(bytes, static_cast<size_t>(n)).size() > kLongestRequest) return on_stop();
    if (request_.find("\n\r\n") == std::string::npos && request_.find("\n\n") == std::string::npos) return;
    const std::string answer = port_->answer(!request_.starts_with("HEAD "));
    (void)send(socket_.get(), answer.data(), answer.size(), MSG_NOSIGNAL);
    on_stop();
  }
  void on_wake() override {}
  void on_deadline() override { on_stop(); }
  void on_stop() override {
    if (const os::Fd socket = std::move(socket_)) port_->loop_.remove(socket.get());
  }

 private:
  const std::shared_ptr<HealthPort> port_;
  os::Fd socket_;
  std::string request_;
};

Result<std::shared_ptr<HealthPort>> HealthPort::open(http::EventLoop& loop, std::string service, uint16_t port,
                                                     int endpoints, const std::atomic<MonoTime>& unhealthy_from) {
  constexpr int kType = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, kYes = 1, kNo = 0;
  os::Fd fd(socket(AF_INET6, kType, 0));
  const os::SocketAddress address(IpAddress::from_bytes(std::string(fd ? 16 : 4, '\0')), port);
  if (fd) setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &kNo, sizeof kNo);
  else fd.reset(socket(AF_INET, kType, 0));
  setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &kYes, sizeof kYes);
  if (!fd || bind(fd.get(), address.get(), address.size()) != 0 || listen(fd.get(), 64) != 0)
    return errno_error("listen on port " + std::to_string(port), errno);
  std::shared_ptr<HealthPort> self(new HealthPort(loop, std::move(service), port, std::move(fd), unhealthy_from));
  self->set(endpoints);
  loop.post([self] { self->loop_.add(self->socket_.get(), EPOLLIN | EPOLLET, self); });
  return self;
}

void HealthPort::close() {
  loop_.post([self = shared_from_this()] { self->on_stop(); });
}

// As kube-proxy's.
std::string HealthPort::answer(bool with_body) const {
  const int endpoints = endpoints_;
  const bool is_healthy = loop_.now() < unhealthy_from_.load();
  const auto [ns, name] = api::split_key(service_);
  const std::string count = std::to_string(endpoints);
  const std::string body = R"({"service":{"namespace":")" + ns + R"(","name":")" + name + R"("},"localEndpoints":)" +
                           count + R"(,"serviceProxyHealthy":)" + (is_healthy ? "true}" : "false}");
  return std::string(endpoints > 0 && is_healthy ? "HTTP/1.1 200 OK" : "HTTP/1.1 503 Service Unavailable") +
         "\r\nContent-Type: application/json\r\nX-Content-Type-Options: nosniff\r\nConnection: close"
         "\r\nX-Load-Balancing-Endpoint-Weight: " +
         count + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + (with_body ? body : "");
}

void HealthPort::on_ready(uint32_t) {
  if (!socket_) return;
  os::Fd client(accept4(socket_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!client) return loop_.set_deadline(*this, errno == EAGAIN ? MonoTime::max() : loop_.now() + seconds(1));
  const int fd = client.get();
  const auto asker = std::make_shared<Asker>(shared_from_this(), std::move(client));
  if (const auto oldest = std::exchange(askers_[turn_++ % std::size(askers_)], asker).lock()) oldest->on_stop();
  loop_.add(fd, EPOLLIN, asker);
  loop_.set_deadline(*asker, loop_.now() + seconds(10));
  loop_.wake(shared_from_this());  // for the next one
}

void HealthPort::on_stop() {
  if (const os::Fd socket = std::move(socket_)) loop_.remove(socket.get());
}

}  // namespace skerry::proxy
