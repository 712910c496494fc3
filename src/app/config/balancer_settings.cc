#include "app/config/balancer_settings.h"

#include "app/config/floating_addresses.h"
#include "app/config/settings.h"
#include "net/loadbalancer/registrar.h"
#include "net/podnet/between_nodes.h"
#include "net/podnet/wireguard.h"
#include "node/replication/control.h"

namespace skerry::app {

AddOnRow balancer_row(const Options& options, bool enabled) {
  balancer::RegistrarOptions o;
  o.enabled = enabled;
  // Nodes keep whatever listens on them. These are the machine's also while it does not, as in a restart.
  const auto keep = [&](const char* protocol, int64_t port, const char* whose) {
    o.reserved.push_back({protocol, port, port, whose});
  };
  keep("TCP", 22, "ssh");
  keep("UDP", 68, "DHCP");
  keep("UDP", 546, "DHCP");
  keep("UDP", network::kVxlanPort, "the network between the nodes");
  keep("UDP", network::kWireGuardPort, "the network between the nodes");
  o.reserved.push_back({"TCP", replication::kFirstPort, replication::kLastPort, "synchronous volumes"});
  for (const char* setting : {"https-listen-port", "kubelet-port", "peer-port"})
    if (options.has(setting)) keep("TCP", options.number(setting), "Skerry");
  for (const char* setting : {"ingress-http-port", "ingress-https-port"})
    if (options.has(setting)) o.ingress_ports.push_back(options.number(setting));
  if (options.has("service-node-port-range")) {
    if (const auto ports = node_port_range(options))
      o.reserved.push_back({"", ports->first, ports->last, "node ports"});
    if (const auto ranges = networks(options)) {
      o.internal = ranges->pods;
      o.internal.insert(o.internal.end(), ranges->services.begin(), ranges->services.end());
    }
  }
  if (const auto floating = floating_addresses(options)) o.floating = {floating->ingress, floating->api};
  AddOnRow row{enabled ? "servicelb" : "servicelb-off", {api::kServices}};
  row.make = [o](client::AddOnContext& context) { return balancer::make_registrar(context, o); };
  row.wakes = balancer::may_be_balanced;
  row.waking_kinds = 1;
  return row;
}

}  // namespace skerry::app
