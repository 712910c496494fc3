#include "net/policy/rows.h"

#include <map>
#include <tuple>

#include "kube/api/mesh.h"

namespace skerry::policy {
namespace {

constexpr plan_list kShutList{0, 0}, kOpenList{1, 0};

// A list in the making: from each point on, what follows.
class Pieces {
 public:
  explicit Pieces(plan_list everywhere) { from_[{}] = everywhere; }

  template <class Point>
  void paint(const Span<Point>& span, plan_list next) {
    paint(point_of(span.from), point_of(span.to), next);
  }

  plan_list append_to(std::vector<plan_row>& rows) const {
    const plan_list list{static_cast<uint32_t>(rows.size()), static_cast<uint32_t>(from_.size())};
    for (const auto& [point, next] : from_) rows.push_back({point, next});
    return list;
  }

 private:
  struct Before {
    bool operator()(const plan_point& a, const plan_point& b) const {
      return std::tie(a.bits, a.high, a.low) < std::tie(b.bits, b.high, b.low);
    }
  };

  void paint(const plan_point& from, const plan_point& to, plan_list next) {
    if (!Before()(from, to)) return;
    const plan_list behind = std::prev(from_.upper_bound(to))->second;
    from_.erase(from_.lower_bound(from), from_.lower_bound(to));
    from_[from] = next;
    from_[to] = behind;
  }

  std::map<plan_point, plan_list, Before> from_;
};

Pieces pieces_of(const Ports& ports) {
  Pieces pieces(kShutList);
  for (const Span<Port>& span : ports) pieces.paint(span, kOpenList);
  return pieces;
}

// The ports of the bridge's address, where the node's DNS and the mesh's proxy listen.
Pieces pieces_of_bridge(const Filter& filter, const IpAddress& bridge, const NodeWiring& wiring) {
  const uint16_t dns_port = wiring.dns_port;
  Pieces pieces(kShutList);
  for (const Filter::Stretch& stretch : filter.stretches)
    if (stretch.addresses.contains(bridge)) pieces = pieces_of(filter.open[stretch.ports]);
  for (const Port protocol : {kTcp, kUdp})
    pieces.paint(Span<Port>{protocol + dns_port, protocol + dns_port + 1},
                 covers(filter.dns, protocol + 53) ? kOpenList : kShutList);
  if (constexpr Port kProxy = kTcp + api::mesh::kCapturePort; wiring.mesh != nullptr)
    pieces.paint(Span<Port>{kProxy, kProxy + 1}, kOpenList);
  return pieces;
}

plan_list append_filter(const Filter& filter, Direction direction, const NodeWiring& wiring,
                        std::vector<plan_row>& rows) {
  std::vector<plan_list> open;
  for (const Ports& ports : filter.open)
    open.push_back(ports.front() == kAllPorts ? kOpenList : pieces_of(ports).append_to(rows));
  Pieces peers(kShutList);
  for (const Filter::Stretch& stretch : filter.stretches) peers.paint(stretch.addresses, open[stretch.ports]);
  if (direction == kOut && (wiring.dns_port != 0 || wiring.mesh != nullptr))
    for (const IpRange& range : wiring.ranges) {
      const IpAddress bridge = bridge_address_in(range);
      peers.paint(span_of(IpRange(bridge)), pieces_of_bridge(filter, bridge, wiring).append_to(rows));
    }
  return peers.append_to(rows);
}

}  // namespace

plan_point point_of(const IpAddress& address) {
  plan_point point{static_cast<uint64_t>(address.bits()), 0, 0};
  for (const char byte : address.bytes()) {
    point.high = point.high << 8 | point.low >> 56;
    point.low = point.low << 8 | static_cast<uint8_t>(byte);
  }
  return point;
}

std::vector<plan_row> plan_rows(const std::vector<PodPlan>& plan, const NodeWiring& wiring) {
  std::vector<plan_row> rows(2);
  for (const Direction direction : {kIn, kOut}) {
    Pieces pods(kOpenList);
    std::map<const Filter*, plan_list> lists;
    for (const PodPlan& entry : plan) {
      const Filter* filter = entry.filters[direction].get();
      if (filter == nullptr) continue;
      const auto [list, is_new] = lists.try_emplace(filter);
      if (is_new) list->second = append_filter(*filter, direction, wiring, rows);
      for (const IpAddress& address : entry.pod->addresses) pods.paint(span_of(IpRange(address)), list->second);
    }
    const plan_list root = pods.append_to(rows);
    rows[direction].next = root;
  }
  return rows;
}

}  // namespace skerry::policy
