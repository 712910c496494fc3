#include "net/policy/spans.h"

#include <string>

namespace skerry::policy {

IpAddress first_ipv6_address() { return IpAddress::from_bytes(std::string(16, '\0')); }

// The line ends one early, at a multicast address that has no use.
Span<IpAddress> all_addresses() { return {IpAddress::v4(0), first_ipv6_address().last_of(0)}; }

Span<IpAddress> span_of(const IpRange& range) {
  const IpAddress last = range.last();
  if (last != last.last_of(0)) return {range.first(), last.plus(1)};
  return {range.first(), last.is_v4() ? first_ipv6_address() : last};
}

Addresses merged(Addresses spans) {
  std::ranges::sort(spans);
  Addresses result;
  for (const auto& span : spans)
    if (result.empty() || result.back().to < span.from) result.push_back(span);
    else result.back().to = std::max(result.back().to, span.to);
  return result;
}

Addresses without(Addresses spans, Addresses holes) {
  holes = merged(std::move(holes));
  Addresses result;
  auto hole = holes.begin();
  for (auto span : merged(std::move(spans))) {
    for (; hole != holes.end() && hole->from < span.to; ++hole) {
      if (span.from < hole->from) result.push_back({span.from, hole->from});
      span.from = std::max(span.from, hole->to);
      if (span.to < hole->to) break;  // it may reach into the next
    }
    if (span.from < span.to) result.push_back(span);
  }
  return result;
}

Port protocol_named(std::string_view name) {
  return name == "TCP" ? kTcp : name == "UDP" ? kUdp : name == "SCTP" ? kSctp : kOtherProtocols;
}

}  // namespace skerry::policy
