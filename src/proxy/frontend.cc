#include "proxy/frontend.h"

#include <netinet/in.h>

#include <algorithm>

#include "api/metrics.h"
#include "base/duration.h"
#include "base/machine_address.h"

namespace skerry::proxy {
namespace {

uint8_t protocol_number(const std::string& name) {
  if (name == "UDP") return IPPROTO_UDP;
  if (name == "SCTP") return IPPROTO_SCTP;
  return IPPROTO_TCP;
}

std::vector<Backend> backends_of(const std::vector<Json>& slices, bool v4, const std::string& port_name,
                                 const std::string& protocol, const std::string& only_node, bool held) {
  std::vector<Backend> ready, draining;
  for (const Json& slice : slices) {
    if (json::str(slice, "addressType", "IPv4") != (v4 ? "IPv4" : "IPv6")) continue;
    int64_t number = 0;
    for (const auto& p : json::array_or_empty(json::find(slice, "ports")))
      if (json::str(p, "name") == port_name && json::str(p, "protocol", "TCP") == protocol)
        number = json::integer(p, "port");
    if (number <= 0 || number > 65535) continue;
    for (const auto& e : json::array_or_empty(json::find(slice, "endpoints"))) {
      if (!only_node.empty() && json::str(e, "nodeName") != only_node) continue;
      bool is_ready = json::boolean(e, {"conditions", "ready"}, true);
      bool serving = json::boolean(e, {"conditions", "serving"}, is_ready);
      for (const auto& a : json::array_or_empty(json::find(e, "addresses"))) {
        if (!a.is_string()) continue;
        auto ip = IpAddress::parse(a.get_ref<const std::string&>());
        if (!ip || ip->is_v4() != v4) continue;
        Backend b{*ip, static_cast<uint16_t>(number)};
        if (is_ready) ready.push_back(b);
        else if (serving && !held) draining.push_back(b);
      }
    }
  }
  auto& out = ready.empty() ? draining : ready;
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

}  // namespace

std::optional<std::chrono::milliseconds> connection_hold(const Json& service) {
  const auto hold = parse_duration(json::str(service, {"metadata", "annotations", api::kHoldConnections}, "0s"));
  if (!hold || hold->count() <= 0) return std::nullopt;
  return std::chrono::ceil<std::chrono::milliseconds>(
      std::min<std::chrono::nanoseconds>(*hold, std::chrono::minutes(10)));
}

std::vector<Frontend> plan_frontends(const Json& service, const std::vector<Json>& slices, const std::string& node,
                                     const std::vector<IpRange>& internal) {
  std::vector<Frontend> out;
  const Json& spec = json::find(service, "spec");
  std::string type = json::str(spec, "type", "ClusterIP");
  auto cluster_ip = IpAddress::parse(json::str(spec, "clusterIP"));
  if (type == "ExternalName" || !cluster_ip) return out;
  const bool v4 = cluster_ip->is_v4();
  uint32_t affinity =
      json::str(spec, "sessionAffinity") == "ClientIP"
          ? static_cast<uint32_t>(json::integer(spec, {"sessionAffinityConfig", "clientIP", "timeoutSeconds"}, 10800))
          : 0;
  bool internal_local = json::str(spec, "internalTrafficPolicy") == "Local";
  bool external_local = json::str(spec, "externalTrafficPolicy") == "Local";
  std::vector<IpAddress> external;
  auto add_external = [&](const std::string& text) {
    auto ip = IpAddress::parse(text);
    if (!ip || ip->is_v4() != v4 || !may_be_a_machine(*ip)) return;
    if (std::none_of(internal.begin(), internal.end(), [&](auto& range) { return range.contains(*ip); }))
      external.push_back(*ip);
  };
  for (const auto& ip : json::array_or_empty(json::find(spec, "externalIPs")))
    if (ip.is_string()) add_external(ip.get<std::string>());
  if (type == "LoadBalancer")
    for (const auto& ingress : json::array_or_empty(json::find(service, {"status", "loadBalancer", "ingress"})))
      if (json::str(ingress, "ipMode") != "Proxy") add_external(json::str(ingress, "ip"));

  for (const auto& p : json::array_or_empty(json::find(spec, "ports"))) {
    std::string name = json::str(p, "name"), protocol = json::str(p, "protocol", "TCP");
    const bool held = protocol == "TCP" && connection_hold(service);
    Frontend f;
    f.port = static_cast<uint16_t>(json::integer(p, "port"));
    f.protocol = protocol_number(protocol);
    f.affinity_s = affinity;
    f.ip = *cluster_ip;
    f.backends = backends_of(slices, v4, name, protocol, internal_local ? node : "", held);
    out.push_back(f);

    f.keep_source = external_local;
    auto outside = backends_of(slices, v4, name, protocol, external_local ? node : "", held);
    f.kind = Frontend::Kind::kExternalIp;
    f.backends = outside;
    for (const IpAddress& ip : external) {
      f.ip = ip;
      out.push_back(f);
    }
    if (int64_t node_port = json::integer(p, "nodePort");
        node_port > 0 && (type == "NodePort" || type == "LoadBalancer")) {
      f.kind = Frontend::Kind::kNodePort;
      f.ip = IpAddress();
      f.port = static_cast<uint16_t>(node_port);
      out.push_back(f);
    }
  }
  return out;
}

}  // namespace skerry::proxy
