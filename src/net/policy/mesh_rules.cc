#include "net/policy/mesh_rules.h"

#include <netinet/in.h>

#include "kube/api/mesh.h"
#include "lib/base/ip_families.h"
#include "net/proxy/mesh_services.h"

namespace skerry::policy {
namespace {

constexpr int kCapturePriority = -105;  // before the chains of Services and host ports

class MeshRules {
 public:
  MeshRules(network::Table& table, const MeshState& state) : table_(table), state_(state) {}

  void add_family(const IpRange& own, const std::string& bridge, const MeshWiring& mesh) {
    v4_ = own.address.is_v4();
    const IpRange* pods = of_family(state_.pod_ranges, own.address);
    if (pods == nullptr) return;
    std::set<IpAddress> members, guarded, remote;
    for (const auto& [address, pod] : state_.local_pods) {
      if (mesh.redirected.contains(api::split_key(pod.identity).first)) members.insert(address);
      if (pod.is_in_mesh_namespace && pod.filters[kIn]) guarded.insert(address);
    }
    for (const auto& entry : state_.remote_pods) remote.insert(entry.first);
    const network::Rule tcp = network::Rule().protocol(IPPROTO_TCP);
    const network::Rule leaves = network::Rule(tcp).in_interface(bridge).source_in(add_set("mesh-pods", members), v4_);
    const auto to_proxy = [&](network::Rule rule) {
      capture_.push_back(rule.dnat(bridge_address_in(own), api::mesh::kCapturePort));
    };
    capture_.push_back(to_set(leaves, "mesh-exempt", mesh.services.exempt).go_back());
    to_proxy(network::Rule(leaves).destination(*pods).destination(own, true));
    if (const IpRange* range = of_family(state_.service_ranges, own.address))
      to_proxy(network::Rule(leaves).destination(*range));
    to_proxy(to_set(leaves, "mesh-services", mesh.services.proxied_outside_ranges));

    // Translating the tunnels' port to itself keeps a pod's host port from taking it.
    const IpAddress node = bridge_address_in(own);
    capture_.push_back(
        network::Rule(tcp).destination(IpRange(node)).destination_port(api::mesh::kTunnelPort).dnat(node, 0));

    // Outside a tunnel, the address of a pod proves no identity.
    guard_.push_back(to_set(tcp, "mesh-guarded", guarded)
                         .source_in(add_set("mesh-remote", remote), v4_)
                         .connection_state(network::Rule::kNew)
                         .drop());
  }

  void finish() {
    table_.chains.push_back({"mesh-capture", network::Hook::kPrerouting, "nat", kCapturePriority, capture_});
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
  std::vector<network::Rule> capture_, guard_;
};

}  // namespace

MeshServices MeshServices::of(const std::vector<api::ObjectPtr>& services, const std::vector<IpRange>& service_ranges,
                              const std::vector<IpAddress>& dns) {
  MeshServices result{{dns.begin(), dns.end()}};
  for (const Json& service : proxy::list_mesh_services(services)) {
    const bool is_proxied = json::boolean(service, "proxied");
    for (const std::string& text : json::strings(json::find(service, "addresses"))) {
      const auto address = IpAddress::parse(text);
      if (!address) continue;
      const IpRange* range = of_family(service_ranges, *address);
      if (!is_proxied) result.exempt.insert(*address);
      else if (range == nullptr || !range->contains(*address)) result.proxied_outside_ranges.insert(*address);
    }
  }
  return result;
}

void add_mesh_rules(network::Table& table, const std::string& bridge, const MeshWiring& mesh) {
  MeshRules rules(table, mesh.state);
  for (const IpRange& own : mesh.state.own_ranges) rules.add_family(own, bridge, mesh);
  rules.finish();
}

}  // namespace skerry::policy
