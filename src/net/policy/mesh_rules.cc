#include "net/policy/mesh_rules.h"

#include <netinet/in.h>

#include <algorithm>

#include "kube/api/gateway.h"
#include "kube/api/mesh.h"
#include "lib/base/ip_families.h"
#include "net/proxy/mesh_services.h"

namespace skerry::policy {
namespace {

// Both come before the chains of Services.
constexpr int kCapturePriority = -105, kMasqueradePriority = 98;

class MeshRules {
 public:
  MeshRules(network::Table& table, const MeshState& state) : table_(table), state_(state) {}

  void add_family(const IpRange& own, const std::string& bridge, const MeshServices& services) {
    v4_ = own.address.is_v4();
    const IpRange* pods = of_family(state_.pod_ranges, own.address);
    if (pods == nullptr) return;
    std::set<IpAddress> members, guarded, remote;
    for (const auto& [address, pod] : state_.local_pods) {
      if (!pod.identity.empty()) members.insert(address);
      if (!pod.identity.empty() && pod.filters[kIn]) guarded.insert(address);
    }
    for (const auto& entry : state_.remote_pods) remote.insert(entry.first);
    const network::Rule tcp = network::Rule().protocol(IPPROTO_TCP);
    const network::Rule of_member = network::Rule(tcp).source_in(add_set("mesh-pods", members), v4_);

    const network::Rule leaves = network::Rule(of_member).in_interface(bridge);
    const auto to_proxy = [&](network::Rule rule) {
      capture_.push_back(rule.dnat(bridge_address_in(own), api::mesh::kCapturePort));
    };
    capture_.push_back(to_set(leaves, "mesh-exempt", services.exempt).go_back());
    to_proxy(network::Rule(leaves).destination(*pods).destination(own, true));
    if (const IpRange* range = of_family(state_.service_ranges, own.address))
      to_proxy(network::Rule(leaves).destination(*range));
    to_proxy(to_set(leaves, "mesh-services", services.proxied_outside_ranges));

    // What a node port or an exempt Service has sent to another node has no identity, so it must not have the address
    // of one either.
    masquerade_.push_back(network::Rule(of_member).destination(*pods).destination(own, true).masquerade());
    // So such an address that arrives outside a tunnel is forged.
    guard_.push_back(to_set(tcp, "mesh-guarded", guarded)
                         .source_in(add_set("mesh-remote", remote), v4_)
                         .connection_state(network::Rule::kNew)
                         .drop());
  }

  void finish() {
    table_.chains.push_back({"mesh-capture", network::Hook::kPrerouting, "nat", kCapturePriority, capture_});
    table_.chains.push_back({"mesh-masquerade", network::Hook::kPostrouting, "nat", kMasqueradePriority, masquerade_});
    table_.chains.push_back({"mesh-guard", network::Hook::kForward, "filter", 0, guard_});
  }

 private:
  std::string add_set(const std::string& name, const std::set<IpAddress>& addresses) {
    network::Set set{name + (v4_ ? "4" : "6"), {network::source_field(v4_)}, network::Set::kPlain};
    for (const IpAddress& address : addresses)
      if (address.is_v4() == v4_) set.elements.push_back({network::Key().address(address)});
    return table_.sets.emplace_back(std::move(set)).name;
  }

  network::Rule to_set(network::Rule rule, const std::string& name, const std::set<IpAddress>& addresses) {
    return rule.in_set(add_set(name, addresses), {network::destination_field(v4_)});
  }

  network::Table& table_;
  const MeshState& state_;
  bool v4_ = true;
  std::vector<network::Rule> capture_, masquerade_, guard_;
};

}  // namespace

MeshServices MeshServices::of(const std::vector<api::ObjectPtr>& services, const std::vector<IpRange>& service_ranges,
                              const std::vector<IpAddress>& dns) {
  const auto is_marker = [](const api::ObjectPtr& one) { return api::GatewayCharter::stands_in(*one); };
  const auto marker = std::ranges::find_if(services, is_marker);
  const std::set<std::string> routed = api::GatewayCharter::of(marker == services.end() ? nullptr : *marker).routed;
  MeshServices result{{dns.begin(), dns.end()}};
  for (const api::ObjectPtr& object : services) {
    const Json service = object->json();
    const bool is_proxied = routed.contains(object->key()) || proxy::is_proxied_without_route(service);
    for (const std::string& text : json::strings(json::find(service, {"spec", "clusterIPs"}))) {
      const auto address = IpAddress::parse(text);
      if (!address) continue;
      const IpRange* range = of_family(service_ranges, *address);
      if (!is_proxied) result.exempt.insert(*address);
      else if (range == nullptr || !range->contains(*address)) result.proxied_outside_ranges.insert(*address);
    }
  }
  return result;
}

void add_mesh_rules(network::Table& table, const std::string& bridge, const MeshState& state,
                    const MeshServices& services) {
  MeshRules rules(table, state);
  for (const IpRange& own : state.own_ranges) rules.add_family(own, bridge, services);
  rules.finish();
}

}  // namespace skerry::policy
