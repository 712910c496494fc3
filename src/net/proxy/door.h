// Door: a listening socket of the node that stands for one frontend. Its connections wait until a backend takes them,
// and are then passed on byte by byte. What waits stays in the kernel's buffers: a connection has none of its own.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <set>

#include "lib/base/executor.h"
#include "lib/base/fair_shares.h"
#include "lib/http/event_loop.h"
#include "lib/os/fd.h"
#include "net/proxy/frontend.h"

namespace skerry::proxy {

// Of all doors of one Service. Written on the loop, read anywhere.
struct Visits {
  std::atomic<int> open{0}, without_backend{0};
  std::atomic<MonoTime> last_end{MonoTime::min()};
};

class Door final : public http::EventSource, public std::enable_shared_from_this<Door> {
 public:
  struct Parts {
    std::shared_ptr<http::EventLoop> loop;
    Executor& timers;
    std::shared_ptr<Visits> visits;
    // Both are called on the loop.
    std::function<std::optional<FairShares::Share>()> room;  // for one more connection
    std::function<void()> call;                              // the first connection has found no backend
    MayReach may_reach{};
  };
  // On any free port of an address. It takes connections after the first set().
  static Result<std::shared_ptr<Door>> open(const IpAddress& address, Parts parts);

  // All below: any thread.
  uint16_t port() const { return port_; }
  void set(std::vector<Backend> backends, bool has_affinity, milliseconds hold);
  // Its connections go on.
  void close();

 private:
  class Visit;
  Door(Parts parts, os::Fd socket, uint16_t port) : p_(std::move(parts)), port_(port), socket_(std::move(socket)) {}
  void on_ready(uint32_t) override;
  void on_wake() override { on_ready(0); }
  void on_deadline() override { on_ready(0); }
  void on_stop() override;

  const Parts p_;
  const uint16_t port_;
  // The loop's thread only.
  os::Fd socket_;
  bool accepts_ = false;
  std::vector<Backend> backends_;
  bool has_affinity_ = false;
  milliseconds hold_{0};
  size_t turn_ = 0;
  std::set<std::shared_ptr<Visit>> without_backend_;
};

}  // namespace skerry::proxy
