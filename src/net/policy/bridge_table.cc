#include <linux/if_ether.h>
#include <netinet/in.h>

#include <cstdlib>

#include "net/podnet/names.h"
#include "net/podnet/tunnels.h"
#include "net/policy/tables.h"

namespace skerry::policy {
namespace {

// Types of ICMPv6.
constexpr uint8_t kListenerReport = 131, kRouterSolicitation = 133, kNeighbourSolicitation = 135,
                  kNeighbourAdvertisement = 136, kRedirect = 137, kListenerReport2 = 143;
constexpr int kBeforeConnections = -300;

std::string mac_of_pod(const Party& pod) {
  const std::string text = network::tunnel_mac(IpRange(pod.addresses.front()));
  std::string bytes;
  for (size_t i = 0; i < text.size(); i += 3) bytes += static_cast<char>(std::strtoul(&text[i], nullptr, 16));
  return bytes;
}

// The one that the kernel gives itself (RFC 4291, appendix A).
IpAddress link_local_of(std::string mac) {
  mac[0] ^= 2;
  return IpAddress::from_bytes(std::string("\xfe\x80\0\0\0\0\0\0", 8) + mac.insert(3, "\xff\xfe"));
}

network::Rule frame_of(uint16_t type) { return network::Rule().frame_type(type); }
network::Rule icmp6(uint8_t first, uint8_t last) {
  return frame_of(ETH_P_IPV6).protocol(IPPROTO_ICMPV6).icmp_types(first, last);
}

}  // namespace

network::Table bridge_table(const std::vector<PodPlan>& plan, const NodeWiring& wiring) {
  using network::Field, network::Key, network::Set;
  Set macs{"macs", {Field::kInName, Field::kSourceMac}, Set::kPlain};
  Set own4{"own4", {Field::kInName, Field::kSource4}, Set::kPlain};
  Set own6{"own6", {Field::kInName, Field::kSource6}, Set::kPlain};
  Set neighbours{"neighbours", own6.key, Set::kPlain};  // those, and link-local ones
  Set isolated[] = {{"isolated-in", {Field::kOutName}, Set::kPlain}, {"isolated-out", {Field::kInName}, Set::kPlain}};
  for (const PodPlan& entry : plan) {
    if (entry.pod->addresses.empty()) continue;
    const Key veth = Key().interface(wiring.veths.at(entry.pod));
    const std::string mac = mac_of_pod(*entry.pod);
    macs.elements.push_back({Key(veth).mac(mac)});
    neighbours.elements.push_back({Key(veth).address(link_local_of(mac))});
    for (const IpAddress& address : entry.pod->addresses) {
      (address.is_v4() ? own4 : own6).elements.push_back({Key(veth).address(address)});
      if (!address.is_v4()) neighbours.elements.push_back(own6.elements.back());
    }
    for (const Direction direction : {kIn, kOut})
      if (entry.filters[direction]) isolated[direction].elements.push_back({veth});
  }

  const std::string pods = network::veth_prefix(wiring.instance, wiring.has_conventional_veths) + "*";
  network::Table table{network::policy_table(wiring.instance), {}, {}, true};
  const auto add = [&](const network::Rule& rule) { table.chains.back().rules.push_back(rule); };

  table.chains.push_back({"from-pods", network::Hook::kPrerouting, "filter", kBeforeConnections, {}});
  add(network::Rule().in_interface(pods, true).accept());
  add(network::Rule().in_set(macs.name, macs.key, true).drop());
  add(frame_of(ETH_P_IP).in_set(own4.name, own4.key).accept());
  add(frame_of(ETH_P_ARP)
          .in_set(macs.name, {Field::kInName, Field::kArpSenderMac})
          .in_set(own4.name, {Field::kInName, Field::kArpSender})
          .accept());
  add(frame_of(ETH_P_IPV6).in_set(neighbours.name, neighbours.key, true).drop());
  add(icmp6(kNeighbourAdvertisement, kNeighbourAdvertisement)
          .in_set(neighbours.name, {Field::kInName, Field::kNeighbourTarget})
          .accept());
  for (const uint8_t type : {kNeighbourSolicitation, kListenerReport, kListenerReport2})
    add(icmp6(type, type).accept());
  add(icmp6(kRouterSolicitation, kRedirect).drop());
  add(frame_of(ETH_P_IPV6).in_set(own6.name, own6.key).accept());
  add(network::Rule().drop());  // also what has a VLAN's tag, which br_netfilter would let by

  // Broadcast, multicast, link-local, and a frame for one pod with a packet for another.
  table.chains.push_back({"between-pods", network::Hook::kForward, "filter", kBeforeConnections, {}});
  if (wiring.bridged_is_filtered) {
    add(frame_of(ETH_P_IP).in_set(own4.name, {Field::kOutName, Field::kDestination4}).accept());
    add(frame_of(ETH_P_IPV6).in_set(own6.name, {Field::kOutName, Field::kDestination6}).accept());
  }
  add(frame_of(ETH_P_ARP).accept());
  add(icmp6(kNeighbourSolicitation, kNeighbourAdvertisement).accept());
  for (const Set& set : isolated) add(network::Rule().in_set(set.name, set.key).drop());

  for (Set* set : {&macs, &own4, &own6, &neighbours, &isolated[kIn], &isolated[kOut]})
    table.sets.push_back(std::move(*set));
  return table;
}

}  // namespace skerry::policy
