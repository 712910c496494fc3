#include "net/podnet/admission_rules.h"

#include <netinet/in.h>

#include "net/podnet/names.h"

namespace skerry::network {
namespace {

constexpr uint32_t kStatusDnat = 0x20;
// After the nat chains (-100) and before iptables' filter table (0); after its security table (150).
constexpr int kMarkPriority = -50, kUnmarkPriority = 200;

}  // namespace

Admission Admission::of(const std::string& instance, const Ways& ways, const std::set<uint16_t>& ports) {
  Admission admission{instance, ways.backend, ways.ranges.cluster, {}, ports};
  for (const Tunnel& tunnel : ways.tunnels) {
    admission.nodes.insert(tunnel.internal.begin(), tunnel.internal.end());
    admission.nodes.insert(tunnel.external.begin(), tunnel.external.end());
  }
  return admission;
}

Table admission_rules(const Admission& admission) {
  const std::string& instance = admission.instance;
  const std::string bridge = bridge_name(instance);
  Table table{admission_table(instance), {}, {}};
  std::vector<Rule> input, forward, output;
  for (const std::string& link : {bridge, vxlan_name(instance), vxlan6_name(instance), wireguard_name(instance)}) {
    input.push_back(Rule().in_interface(link));
    forward.push_back(Rule().in_interface(link));
    output.push_back(Rule().out_interface(link));
  }
  for (const IpRange& pods : admission.pods) {
    // Replies, and connections that a host port or a Service has translated.
    forward.push_back(Rule().destination(pods).connection_state(Rule::kEstablished | Rule::kRelated));
    forward.push_back(Rule().destination(pods).connection_status(kStatusDnat));
    input.push_back(Rule().in_interface("lo").destination(pods));
    output.push_back(Rule().destination(pods));
    if (admission.backend != Backend::kRoutes) continue;
    input.push_back(Rule().source(pods));
    forward.push_back(Rule().source(pods).out_interface(bridge));
  }
  for (const uint16_t port : admission.ports) input.push_back(Rule().protocol(IPPROTO_TCP).destination_port(port));
  const Rule tunnel = Rule().protocol(IPPROTO_UDP).destination_port(admission.tunnel_port());
  for (const bool v4 : {true, false}) {
    Set nodes{v4 ? "nodes4" : "nodes6", {source_field(v4)}, Set::kPlain};
    for (const IpAddress& node : admission.nodes)
      if (node.is_v4() == v4) nodes.elements.push_back({Key().address(node)});
    input.push_back(Rule(tunnel).source_in(nodes.name, v4));
    output.push_back(Rule(tunnel).in_set(nodes.name, {destination_field(v4)}));
    if (admission.backend == Backend::kRoutes)
      forward.push_back(Rule().source_in(nodes.name, v4).out_interface(bridge));
    table.sets.push_back(std::move(nodes));
  }
  // A peer behind NAT has an address that nobody knows, and WireGuard answers only packets that it can authenticate.
  if (admission.backend == Backend::kWireGuard && !admission.nodes.empty()) input.push_back(tunnel);

  const auto add_chains = [&](const std::string& name, Hook hook, std::vector<Rule> matches) {
    // The table of Services marks the first packet of a connection to a node port or a load balancer.
    Chain mark{
        name, hook, "filter", kMarkPriority, {Rule().mark_is(kAdmissionMark).add_connection_mark(kAdmissionMark)}};
    matches.insert(matches.begin(), Rule().connection_mark_is(kAdmissionMark));
    for (Rule& match : matches) mark.rules.push_back(match.change_mark(kAdmissionMark, true).accept());
    table.chains.push_back(std::move(mark));
    table.chains.push_back({name + "-end",
                            hook,
                            "filter",
                            kUnmarkPriority,
                            {Rule().mark_is(kAdmissionMark).change_mark(kAdmissionMark, false)}});
  };
  add_chains("input", Hook::kInput, std::move(input));
  add_chains("forward", Hook::kForward, std::move(forward));
  add_chains("output", Hook::kOutput, std::move(output));
  return table;
}

}  // namespace skerry::network
