#include "net/ingress/limiter.h"

#include <algorithm>

namespace skerry::ingress {

Limiter::Place Limiter::enter(const Limits& limits, const IpAddress& client, MonoTime now) {
  if (std::ranges::any_of(limits.exempt, [&](const IpRange& range) { return range.contains(client); }))
    return std::make_shared<Use>();
  if (now >= next_sweep_) forget_the_idle(now);
  std::pair key(limits.scope, client.is_v4() ? client : client.first_of(64));
  if (uses_.size() >= kMostClients && !uses_.contains(key)) key.second = {};
  std::shared_ptr<Use>& use = uses_[key];
  if (!use) use = std::make_shared<Use>();
  if (limits.at_once > 0 && use.use_count() > limits.at_once) return nullptr;
  Use next = *use;
  for (size_t i = 0; i < std::size(limits.rates); i++) {
    const Limits::Rate& rate = limits.rates[i];
    if (rate.requests == 0) continue;
    const auto share = std::chrono::nanoseconds(rate.period) / rate.requests;
    next.paid_until[i] = std::max(next.paid_until[i], now) + share;
    const auto ahead = limits.burst_requests > 0 ? share * limits.burst_requests : share + rate.period * limits.burst;
    if (next.paid_until[i] > now + ahead) return nullptr;
  }
  *use = next;
  return use;
}

void Limiter::forget_the_idle(MonoTime now) {
  next_sweep_ = now + seconds(5);
  std::erase_if(uses_, [&](const auto& entry) {
    return entry.second.use_count() == 1 && std::ranges::max(entry.second->paid_until) <= now;
  });
}

}  // namespace skerry::ingress
