#include <netinet/in.h>

#include "kube/api/mesh.h"
#include "net/podnet/between_nodes.h"
#include "net/podnet/names.h"
#include "net/policy/tables.h"

namespace skerry::policy {
namespace {

using network::Field;
using network::Key;
using network::Set;
using Line = network::Rule;
using Onward = network::Verdict;

constexpr size_t kMostPortsInRules = 4;  // more are looked up in a set

// Chains and sets are there for each direction and family: "in4", "out6".
std::string side_name(Direction direction) { return direction == kIn ? "in" : "out"; }
std::string family_named(const std::string& name, bool v4) { return name + (v4 ? "4" : "6"); }
Field client_field(bool v4) { return v4 ? Field::kClient4 : Field::kClient6; }
Field server_field(bool v4) { return v4 ? Field::kServer4 : Field::kServer6; }

Line of_protocol(Port port) {
  constexpr uint8_t kNumbers[] = {IPPROTO_TCP, IPPROTO_UDP, IPPROTO_SCTP};
  const Key number = Key().protocol(kNumbers[port / kPortsOfProtocol]);
  return Line().between(Field::kConnectionProtocol, number, number);
}

IpAddress address_before(const IpAddress& address) {
  std::string bytes = address.bytes();
  for (size_t i = bytes.size(); i-- > 0 && bytes[i]-- == 0;) {
  }
  return IpAddress::from_bytes(bytes);
}

class ConnectionTable {
 public:
  ConnectionTable(const std::vector<PodPlan>& plan, const NodeWiring& wiring)
      : plan_(plan), wiring_(wiring), table_{network::policy_table(wiring.instance), {}, {}} {}

  network::Table make() {
    const std::string bridge = network::bridge_name(wiring_.instance);
    // What a node takes out of its tunnel may have any source.
    const Line no_tunnel =
        Line().in_interface(bridge).protocol(IPPROTO_UDP).destination_port(network::kVxlanPort).drop();
    std::vector<Line> passing{no_tunnel};
    for (const IpRange& range : wiring_.ranges)
      passing.push_back(Line().source(range).in_interface(bridge, true).drop());
    // No connection, and let by for the neighbours' sake; but the kernel would route it too, with anything in it.
    for (const bool leaves : {true, false})
      passing.push_back(Line()
                            .protocol(IPPROTO_ICMPV6)
                            .icmp_types(135, 136)
                            .in_interface(bridge, !leaves)
                            .out_interface(bridge, leaves)
                            .drop());
    passing.push_back(Line().go_to("out"));
    // What one base chain accepts, the next may drop. What the node itself begins never meets "in".
    add_chain("forward-out", std::move(passing), network::Hook::kForward);
    add_chain("forward-in", {Line().go_to("in")}, network::Hook::kForward);
    add_chain("input", {no_tunnel, Line().go_to("out")}, network::Hook::kInput);
    add_chain("output", {Line().connection_direction(true).go_to("out")}, network::Hook::kOutput);
    add_refusal();
    for (const Direction direction : {kIn, kOut}) add_side(direction);
    if (wiring_.mesh != nullptr) add_mesh_rules(table_, bridge, *wiring_.mesh);
    return std::move(table_);
  }

 private:
  void add_chain(const std::string& name, std::vector<Line> lines, std::optional<network::Hook> hook = {}) {
    table_.chains.push_back({name, hook, "filter", 0, std::move(lines)});
  }

  // A pod always reaches itself, also through a Service.
  void add_refusal() {
    std::vector<Line> lines;
    for (const bool v4 : {true, false}) {
      Set self{family_named("self", v4), {client_field(v4), server_field(v4)}, Set::kPlain};
      for (const PodPlan& entry : plan_)
        for (const IpAddress& address : entry.pod->addresses)
          if (address.is_v4() == v4) self.elements.push_back({Key().address(address).address(address)});
      lines.push_back(Line().in_set(self.name, self.key).accept());
      table_.sets.push_back(std::move(self));
    }
    lines.push_back(Line().drop());
    add_chain("refuse", std::move(lines));
  }

  void add_side(Direction direction) {
    const std::string side = side_name(direction);
    std::map<const Filter*, std::string> chains;
    std::vector<Line> lines, stray{Line().protocol(IPPROTO_ICMPV6).icmp_types(135, 136).accept()};  // neighbours
    for (const bool v4 : {true, false}) {
      Set pods{family_named(side, v4), {direction == kIn ? server_field(v4) : client_field(v4)}, Set::kVerdicts};
      Set isolated{family_named("isolated-" + side, v4),
                   {direction == kIn ? network::destination_field(v4) : network::source_field(v4)},
                   Set::kPlain};
      for (const PodPlan& entry : plan_)
        for (const IpAddress& address : entry.pod->addresses) {
          const Filter* filter = entry.filters[direction].get();
          if (filter == nullptr || address.is_v4() != v4) continue;
          const auto [chain, is_new] = chains.try_emplace(filter, side + "-" + wiring_.veths.at(entry.pod));
          if (is_new) add_filter(chain->second, *filter, direction);
          pods.elements.push_back({Key().address(address), {}, {Onward::kGoto, chain->second}});
          isolated.elements.push_back({Key().address(address)});
        }
      if (!pods.elements.empty()) lines.push_back(Line().verdict_from(pods.name, pods.key));
      stray.push_back(Line().in_set(isolated.name, isolated.key).drop());
      table_.sets.push_back(std::move(pods));
      table_.sets.push_back(std::move(isolated));
    }
    lines.push_back(Line().connection_state(Line::kInvalid | Line::kUntracked).go_to("stray-" + side));
    add_chain(side, std::move(lines));
    add_chain("stray-" + side, std::move(stray));
  }

  void add_filter(const std::string& name, const Filter& filter, Direction direction) {
    std::vector<Line> lines;
    if (direction == kOut && wiring_.dns_port != 0)
      for (const IpRange& range : wiring_.ranges)
        for (const Port port : {kUdp + 53, kTcp + 53}) {
          const Key at = Key().address(bridge_address_in(range)), dns = Key().port(wiring_.dns_port);
          Line line = of_protocol(port).between(Field::kServerPort, dns, dns);
          line.between(server_field(range.address.is_v4()), at, at);
          lines.push_back(covers(filter.dns, port) ? line.accept() : line.drop());
        }
    if (direction == kOut && wiring_.mesh != nullptr)
      for (const IpRange& range : wiring_.ranges) {
        const Key at = Key().address(bridge_address_in(range)), port = Key().port(api::mesh::kCapturePort);
        Line line = of_protocol(kTcp).between(Field::kServerPort, port, port);
        lines.push_back(line.between(server_field(range.address.is_v4()), at, at).accept());
      }
    std::vector<Onward> onward;
    for (const Ports& ports : filter.open)
      onward.push_back(add_ports(name + "-" + std::to_string(onward.size()), ports));
    for (const IpRange& range : wiring_.ranges) {
      const bool v4 = range.address.is_v4();
      const Span<IpAddress> family = span_of({range.address, 0});
      Set peers{name + (v4 ? "-peers4" : "-peers6"),
                {direction == kIn ? client_field(v4) : server_field(v4)},
                Set::kIntervalVerdicts};
      for (const Filter::Stretch& stretch : filter.stretches) {
        const IpAddress from = std::max(stretch.addresses.from, family.from),
                        to = std::min(stretch.addresses.to, family.to);
        if (from >= to) continue;
        const IpAddress last = to == family.to ? from.last_of(0) : address_before(to);
        peers.elements.push_back({Key().address(from), Key().address(last), onward[stretch.ports]});
      }
      if (peers.elements.empty()) continue;
      lines.push_back(Line().verdict_from(peers.name, peers.key));
      table_.sets.push_back(std::move(peers));
    }
    lines.push_back(Line().go_to("refuse"));
    add_chain(name, std::move(lines));
  }

  Onward add_ports(const std::string& name, const Ports& ports) {
    if (ports.front() == kAllPorts) return {Onward::kAccept};
    const bool others = covers(ports, kOtherProtocols);
    std::vector<Line> lines;
    for (const Port protocol : {kTcp, kUdp, kSctp}) {
      Set open{name + "-" + std::to_string(protocol / kPortsOfProtocol), {Field::kServerPort}, Set::kIntervals};
      for (const Span<Port>& span : ports)
        if (const Port from = std::max(span.from, protocol), to = std::min(span.to, protocol + kPortsOfProtocol);
            from < to)
          open.elements.push_back({Key().port(static_cast<uint16_t>(from)), Key().port(static_cast<uint16_t>(to - 1))});
      if (open.elements.size() > kMostPortsInRules) {
        lines.push_back(of_protocol(protocol).in_set(open.name, open.key).accept());
        table_.sets.push_back(std::move(open));
      } else {
        for (const network::Element& span : open.elements)
          lines.push_back(of_protocol(protocol).between(Field::kServerPort, span.key, span.last).accept());
      }
      if (others) lines.push_back(of_protocol(protocol).go_to("refuse"));
    }
    lines.push_back(others ? Line().accept() : Line().go_to("refuse"));
    add_chain(name, std::move(lines));
    return {Onward::kGoto, name};
  }

  const std::vector<PodPlan>& plan_;
  const NodeWiring& wiring_;
  network::Table table_;
};

}  // namespace

network::Table connection_table(const std::vector<PodPlan>& plan, const NodeWiring& wiring) {
  return ConnectionTable(plan, wiring).make();
}

}  // namespace skerry::policy
