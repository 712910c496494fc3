#include "net/ingress/doors.h"

#include <algorithm>

namespace skerry::ingress {

std::optional<TargetId> Stream::next_target() const {
  uint64_t whole = 0;
  for (const Share& share : shares) whole += share.weight;
  if (whole == 0) return std::nullopt;
  // Steps of the golden ratio spread evenly over any few connections, whatever the weights are.
  turn += 0x9e3779b97f4a7c15u;
  auto place = static_cast<uint64_t>(static_cast<double>(turn >> 32) / 0x1p32 * static_cast<double>(whole));
  for (const Share& share : shares) {
    if (place < share.weight) return share.target;
    place -= share.weight;
  }
  return std::nullopt;
}

bool Stream::lets_in(const IpAddress& client) const {
  return !is_among(denied, client) && (allowed.empty() || is_among(allowed, client));
}

bool is_among(const std::vector<IpRange>& ranges, const IpAddress& address) {
  return std::ranges::any_of(ranges, [&](const IpRange& range) { return range.contains(address); });
}

}  // namespace skerry::ingress
