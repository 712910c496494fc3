// Alarms: times to the millisecond, for routes that ask for them. The loop's own deadlines are looked at once a second.
// The loop's thread only.
#pragma once

#include <functional>
#include <map>

#include "lib/os/fd.h"
#include "net/ingress/wire.h"

namespace skerry::ingress {

class Alarms final : public http::EventSource {
 public:
  using Id = std::pair<MonoTime, uint64_t>;

  static std::shared_ptr<Alarms> open(Wires& wires);  // null: no descriptor is left
  Alarms(Wires& wires, os::Fd timer) : wires_(wires), timer_(std::move(timer)) {}

  Id set(MonoTime due, std::function<void()> ring);
  void cancel(const Id& id) { waiting_.erase(id); }

 private:
  void arm();
  void on_ready(uint32_t) override;
  void on_wake() override {}
  void on_stop() override { wires_.loop.remove(timer_.get()); }

  Wires& wires_;
  const os::Fd timer_;
  std::map<Id, std::function<void()>> waiting_;
  uint64_t count_ = 0;
  MonoTime armed_ = MonoTime::max();
};

}  // namespace skerry::ingress
