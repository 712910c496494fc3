// HealthPort: a Service's healthCheckNodePort, at which a load balancer outside asks whether this node has its pods.
// Whatever is asked, the answer is the same, so nothing of a request is parsed.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "lib/http/event_loop.h"
#include "lib/os/fd.h"

namespace skerry::proxy {

class HealthPort final : public http::EventSource, public std::enable_shared_from_this<HealthPort> {
 public:
  // On all addresses of both families. `service`: "namespace/name". The loop and `unhealthy_from` outlive it.
  static Result<std::shared_ptr<HealthPort>> open(http::EventLoop& loop, std::string service, uint16_t port,
                                                  int endpoints, const std::atomic<MonoTime>& unhealthy_from);

  // All below: any thread.
  uint16_t port() const { return port_; }
  void set(int endpoints) { endpoints_ = endpoints; }
  void close();

 private:
  class Asker;
  HealthPort(http::EventLoop& loop, std::string service, uint16_t port, os::Fd socket,
             const std::atomic<MonoTime>& unhealthy_from)
      : loop_(loop),
        service_(std::move(service)),
        port_(port),
        unhealthy_from_(unhealthy_from),
        socket_(std::move(socket)) {}
  std::string answer(bool with_body) const;
  void on_ready(uint32_t) override;
  void on_wake() override { on_ready(0); }
  void on_deadline() override { on_ready(0); }
  void on_stop() override;

  http::EventLoop& loop_;
  const std::string service_;
  const uint16_t port_;
  const std::atomic<MonoTime>& unhealthy_from_;  // of the proxy
  std::atomic<int> endpoints_{0};
  // The loop's thread only.
  os::Fd socket_;
  std::weak_ptr<Asker> askers_[16];  // a newcomer ends the oldest, so those who say nothing keep nobody out
  size_t turn_ = 0;
};

}  // namespace skerry::proxy
