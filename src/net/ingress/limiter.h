// Limiter: how often each client has asked, and how many of its requests are under way. One thread; no clock of its
// own.
#pragma once

#include <map>
#include <memory>

#include "net/ingress/table.h"

namespace skerry::ingress {

class Limiter {
 public:
  // Held for as long as the request is under way.
  using Place = std::shared_ptr<const void>;
  // Null: refused. Of IPv6, a /64 is one client.
  Place enter(const Limits& limits, const IpAddress& client, MonoTime now);

  // Beyond that, all new clients of a scope count as one.
  static constexpr size_t kMostClients = 16384;

 private:
  struct Use {
    MonoTime paid_until[2]{};  // by Limits::rates: each request adds its share of the period
  };
  void forget_the_idle(MonoTime now);

  std::map<std::pair<size_t, IpAddress>, std::shared_ptr<Use>> uses_;
  MonoTime next_sweep_{};
};

}  // namespace skerry::ingress
