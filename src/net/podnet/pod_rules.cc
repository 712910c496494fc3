#include "net/podnet/pod_rules.h"

#include <netinet/in.h>

#include "lib/base/ip_families.h"
#include "net/podnet/names.h"

namespace skerry::network {
namespace {

constexpr IpRange kLoopback(IpAddress::v4(0x7f000000), 8);
constexpr uint32_t kWasDnat = 0x20;

uint8_t protocol_number(const std::string& name) {
  if (name == "UDP") return IPPROTO_UDP;
  if (name == "SCTP") return IPPROTO_SCTP;
  return IPPROTO_TCP;
}

void add_host_ports(Table& table, Chain& out, const Ways& ways, const std::map<std::string, PodPorts>& host_ports) {
  Chain ports{"hostports", std::nullopt, "", 0, {}};
  for (auto& [uid, entry] : host_ports)
    for (const IpAddress& pod : entry.pod)
      for (const HostPort& p : entry.ports) {
        const IpAddress only = IpAddress::parse(p.host_ip).value_or(IpAddress());
        const IpRange* pods = of_family(ways.ranges.own, pod);
        if (pods == nullptr || (only && only.bits() != pod.bits())) continue;
        const Rule any = Rule().family(pod.is_v4()).protocol(protocol_number(p.protocol));
        Rule rule = any;
        if (only && only != only.first_of(0)) rule.destination(IpRange(only));
        if (!pod.is_v4()) rule.destination(*IpRange::parse("::1"), true);  // which never leaves the machine
        ports.rules.push_back(rule.destination_port(p.host_port).dnat(pod, p.container_port));
        const Rule to_pod = Rule(any).destination(IpRange(pod));
        if (pod.is_v4()) out.rules.push_back(Rule(to_pod).source(kLoopback).masquerade());
        // A pod that reaches itself or its neighbours through the host port must see answers come back the same way.
        out.rules.push_back(
            Rule(to_pod).source(*pods).destination_port(p.container_port).connection_status(kWasDnat).masquerade());
      }
  if (ports.rules.empty()) return;
  table.chains.push_back(std::move(ports));
  // Behind Services, whose addresses of pools are local ones too, and before load balancers on the node's own.
  constexpr int kPriority = -95;
  table.chains.push_back(
      {"prerouting", Hook::kPrerouting, "nat", kPriority, {Rule().destination_is_local().jump("hostports")}});
  table.chains.push_back({"output", Hook::kOutput, "nat", kPriority, table.chains.back().rules});
}

// Who can hand a packet to a VXLAN device says himself which pod it is from. So only nodes may; and since what a pod
// sends leaves its node under the node's address, it does not leave for that port, nor from it (answers would be ours).
void guard_vxlan(Table& table, Chain& forward, const std::string& bridge, const Ways& ways) {
  const Rule udp = Rule().protocol(IPPROTO_UDP), vxlan = Rule(udp).destination_port(kVxlanPort);
  Chain tunnel{"vxlan", std::nullopt, "", 0, {Rule().in_interface(bridge).drop()}};
  Chain through{"vxlan-through", std::nullopt, "", 0, {}};
  for (const IpRange& cluster : ways.ranges.cluster) {
    tunnel.rules.push_back(Rule().destination(cluster).drop());
    through.rules.push_back(Rule().destination(cluster).go_back());
    // Nor may a neighbour leave the tunnel out. "sk*": the bridges and tunnels of all instances.
    if (ways.backend == Backend::kVxlan)
      forward.rules.push_back(Rule().in_interface("sk*", true).out_interface(bridge).source(cluster).drop());
  }
  through.rules.push_back(Rule().in_interface(bridge).drop());
  through.rules.push_back(Rule().connection_status(kWasDnat).drop());  // by a Service that leads to a node
  for (bool v4 : {true, false}) {
    Set nodes{v4 ? "nodes4" : "nodes6", {source_field(v4)}, Set::kPlain};
    for (const Tunnel& t : ways.tunnels)
      for (auto* list : {&t.internal, &t.external})
        for (const IpAddress& ip : *list)
          if (ip.is_v4() == v4) nodes.elements.push_back({Key().address(ip)});
    tunnel.rules.push_back(Rule().in_set(nodes.name, nodes.key, true).drop());
    table.sets.push_back(std::move(nodes));
  }
  forward.rules.push_back(Rule(vxlan).jump(through.name));
  forward.rules.push_back(Rule(udp).source_port(kVxlanPort).jump(through.name));
  table.chains.push_back({"input", Hook::kInput, "filter", 0, {Rule(vxlan).jump(tunnel.name)}});
  table.chains.push_back(std::move(tunnel));
  table.chains.push_back(std::move(through));
}

// Without a route to the device, pods' packets would follow the default route in plain text.
void guard_wireguard(Table& table, Chain& early, const std::string& instance, const Ways& ways) {
  Chain out{"sealed", Hook::kPostrouting, "filter", 0, {}};
  for (const IpRange& cluster : ways.ranges.cluster) {
    Rule leaves = Rule().destination(cluster), comes = Rule().source(cluster);
    for (const std::string& link : {bridge_name(instance), wireguard_name(instance), std::string("lo")}) {
      leaves.out_interface(link, true);
      comes.in_interface(link, true);
    }
    out.rules.push_back(leaves.drop());
    early.rules.push_back(comes.drop());
  }
  table.chains.push_back(std::move(out));
}

}  // namespace

Table pod_rules(const std::string& instance, const Ways& ways, const std::map<std::string, PodPorts>& host_ports,
                const Translations& translations) {
  const std::string bridge = bridge_name(instance);
  Table table{pod_table(instance), {}, {}};
  // The bridge routes 127.0.0.0/8, for addresses that were translated; what comes with such a one is a pod that tries
  // what listens on the machine's loopback alone.
  Chain early{
      "loopback", Hook::kPrerouting, "filter", -300, {Rule().destination(kLoopback).in_interface("lo", true).drop()}};
  early.rules.push_back(Rule().source(kLoopback).in_interface("lo", true).drop());
  Chain out{"postrouting", Hook::kPostrouting, "nat", 100, {}};
  add_host_ports(table, out, ways, host_ports);
  Chain forwards{"forwards", Hook::kPrerouting, "nat", -96, {}};
  for (const auto& [from, to] : translations)
    forwards.rules.push_back(Rule().in_interface(bridge, true).destination(IpRange(from)).dnat(to, 0));
  if (!forwards.rules.empty()) table.chains.push_back(std::move(forwards));
  for (const IpRange& pods : ways.ranges.own)
    out.rules.push_back(Rule()
                            .source(pods)
                            .destination(*of_family(ways.ranges.cluster, pods.address), true)
                            .destination(*IpRange::parse(pods.address.is_v4() ? "224.0.0.0/4" : "ff00::/8"), true)
                            .masquerade());
  if (ways.backend == Backend::kWireGuard) guard_wireguard(table, early, instance, ways);
  if (!ways.tunnels.empty()) {
    Chain forward{"forward", Hook::kForward, "filter", 0, {}};
    if (ways.backend != Backend::kWireGuard) guard_vxlan(table, forward, bridge, ways);
    // A way may be narrower than a pod's link.
    for (const IpRange& cluster : ways.ranges.cluster) {
      forward.rules.push_back(Rule().destination(cluster).out_interface(bridge, true).clamp_mss());
      forward.rules.push_back(Rule().source(cluster).in_interface(bridge, true).clamp_mss());
    }
    table.chains.push_back(std::move(forward));
  }
  table.chains.push_back(std::move(early));
  table.chains.push_back(std::move(out));
  return table;
}

}  // namespace skerry::network
