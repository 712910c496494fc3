#include "net/proxy/frontend.h"

#include <netinet/in.h>

#include <algorithm>
#include <functional>

#include "kube/api/gateway.h"
#include "kube/api/metrics.h"
#include "lib/base/duration.h"
#include "lib/base/ip_families.h"
#include "lib/base/machine_address.h"
#include "net/loadbalancer/verdict.h"

namespace skerry::proxy {
namespace {

uint8_t protocol_number(const std::string& name) {
  if (name == "UDP") return IPPROTO_UDP;
  if (name == "SCTP") return IPPROTO_SCTP;
  return IPPROTO_TCP;
}

struct PortEndpoint {
  Backend backend;
  const Json* endpoint;
  bool ready;  // else draining
};

// Those that serve a port of the Service.
std::vector<PortEndpoint> endpoints_of(const std::vector<Json>& slices, const IpAddress& family, const Json& port) {
  std::vector<PortEndpoint> all;
  for (const Json& slice : slices) {
    if (json::str(slice, "addressType", "IPv4") != family_name(family)) continue;
    int64_t number = 0;
    for (const auto& p : json::list_of(slice, "ports"))
      if (json::str(p, "name") == json::str(port, "name") &&
          json::str(p, "protocol", "TCP") == json::str(port, "protocol", "TCP"))
        number = json::integer(p, "port");
    if (number <= 0 || number > 65535) continue;
    for (const auto& e : json::list_of(slice, "endpoints")) {
      const bool ready = json::boolean(e, {"conditions", "ready"}, true);
      if (!ready && !json::boolean(e, {"conditions", "serving"}, json::boolean(e, {"conditions", "terminating"})))
        continue;
      for (const std::string& text : json::strings(json::find(e, "addresses")))
        if (const auto ip = IpAddress::parse(text); ip && ip->bits() == family.bits())
          all.push_back({{*ip, static_cast<uint16_t>(number)}, &e, ready});
    }
  }
  return all;
}

// Keeps those that `fit`, if any do.
bool prefer(std::vector<PortEndpoint>& all, const std::function<bool(const PortEndpoint&)>& fit) {
  if (std::ranges::none_of(all, fit)) return false;
  std::erase_if(all, [&](const PortEndpoint& e) { return !fit(e); });
  return true;
}

// Hints count only while all have them: half of them would send everything to a few.
bool follow_hints(std::vector<PortEndpoint>& all, const char* kind, const std::string& own) {
  const auto hints = [&](const PortEndpoint& e) -> const Json& {
    return json::array_or_empty(json::find(*e.endpoint, {"hints", kind}));
  };
  if (own.empty() || std::ranges::any_of(all, [&](auto& e) { return hints(e).empty(); })) return false;
  return prefer(all, [&](const PortEndpoint& e) {
    return std::any_of(hints(e).begin(), hints(e).end(), [&](const Json& h) { return json::str(h, "name") == own; });
  });
}

struct Choice {
  bool local = false, held = false, heeds_silence = false;
};

std::vector<Backend> sorted_backends(const std::vector<PortEndpoint>& all) {
  std::vector<Backend> out;
  for (const PortEndpoint& e : all) out.push_back(e.backend);
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

// As in kube-proxy, a UDP flow stays with its endpoint while that serves, whatever policies and hints say.
std::vector<Backend> serving_backends(std::vector<PortEndpoint> all, const Viewpoint& here, bool heeds_silence) {
  if (heeds_silence)
    std::erase_if(all, [&](const PortEndpoint& e) { return here.silent.contains(json::str(*e.endpoint, "nodeName")); });
  prefer(all, [&](const PortEndpoint& e) { return !here.dead.contains(json::str(*e.endpoint, "nodeName")); });
  return sorted_backends(all);
}

std::vector<Backend> choose_backends(std::vector<PortEndpoint> all, const Viewpoint& here, Choice choice) {
  const auto node_of = [](const PortEndpoint& e) { return json::str(*e.endpoint, "nodeName"); };
  std::erase_if(all, [&](auto& e) { return (choice.local && node_of(e) != here.node) || (choice.held && !e.ready); });
  prefer(all, [&](const PortEndpoint& e) { return !here.dead.contains(node_of(e)); });
  if (choice.heeds_silence) prefer(all, [&](const PortEndpoint& e) { return !here.silent.contains(node_of(e)); });
  if (prefer(all, [](const PortEndpoint& e) { return e.ready; }) && !choice.local &&
      !follow_hints(all, "forNodes", here.node))
    follow_hints(all, "forZones", here.zone);
  return sorted_backends(all);
}

// What cannot be read lets nobody in.
SourceRanges source_ranges_of(const Json& service) {
  auto texts = json::strings(json::find(service, {"spec", "loadBalancerSourceRanges"}));
  const std::string noted =
      json::str(service, {"metadata", "annotations", "service.beta.kubernetes.io/load-balancer-source-ranges"});
  if (texts.empty() && !trim(noted).empty())
    for (std::string_view text : split(noted, ',')) texts.emplace_back(text);
  if (texts.empty()) return {};
  auto list = std::make_shared<std::vector<IpRange>>();
  for (const std::string& text : texts)
    if (const auto range = IpRange::parse(trim(text))) list->push_back(*range);
  return {std::move(list)};
}

// Where the Service is reached from outside: frontends that have only kind, address and sources yet.
std::vector<Frontend> outer_addresses(const Json& service, const Viewpoint& here) {
  std::vector<Frontend> all;
  SourceRanges sources;
  const auto add = [&](Frontend::Kind kind, const IpAddress& ip) {
    const bool is_localhost = kind == Frontend::Kind::kNodeAddress && ip == kLocalhost;
    if (!ip || !(may_be_a_machine(ip) || is_localhost) ||
        std::ranges::any_of(here.internal, [&](auto& r) { return r.contains(ip); }))
      return;
    Frontend& f = all.emplace_back();
    f.kind = kind;
    f.ip = ip;
    f.sources = sources;
  };
  for (const std::string& text : json::strings(json::find(service, {"spec", "externalIPs"})))
    add(Frontend::Kind::kExternalIp, IpAddress::parse(text).value_or(IpAddress()));
  if (json::str(service, {"spec", "type"}) != "LoadBalancer") return all;
  sources = source_ranges_of(service);
  const balancer::Mode mode = balancer::mode_of(service);
  // Not other nodes' addresses: only they know which of their ports are free.
  if (mode == balancer::Mode::kNodes) {
    for (const IpAddress& ip : here.addresses) add(Frontend::Kind::kNodeAddress, ip);
    return all;
  }
  for (const Json& ingress : json::list_of(json::find(service, {"status", "loadBalancer"}), "ingress"))
    if (json::str(ingress, "ipMode") != "Proxy")
      add(mode == balancer::Mode::kPool ? Frontend::Kind::kPoolAddress : Frontend::Kind::kExternalIp,
          IpAddress::parse(json::str(ingress, "ip")).value_or(IpAddress()));
  return all;
}

}  // namespace

std::optional<std::chrono::milliseconds> connection_hold(const Json& service) {
  const auto hold = parse_duration(json::str(service, {"metadata", "annotations", api::kHoldConnections}, "0s"));
  if (!hold || hold->count() <= 0) return std::nullopt;
  return std::chrono::ceil<std::chrono::milliseconds>(
      std::min<std::chrono::nanoseconds>(*hold, std::chrono::minutes(10)));
}

std::vector<Frontend> plan_frontends(const Json& service, const std::vector<Json>& slices, const Viewpoint& here) {
  std::vector<Frontend> out;
  const Json& spec = json::find(service, "spec");
  const std::string type = json::str(spec, "type", "ClusterIP");
  if (type == "ExternalName") return out;
  auto cluster_ips = json::strings(json::find(spec, "clusterIPs"));
  if (cluster_ips.empty()) cluster_ips.push_back(json::str(spec, "clusterIP"));
  const uint32_t affinity =
      json::str(spec, "sessionAffinity") == "ClientIP"
          ? static_cast<uint32_t>(json::integer(spec, {"sessionAffinityConfig", "clientIP", "timeoutSeconds"}, 10800))
          : 0;
  const bool internal_local = json::str(spec, "internalTrafficPolicy") == "Local";
  const bool external_local = json::str(spec, "externalTrafficPolicy") == "Local";
  // Every node is an endpoint of a Gateway. Rules for all of them would exceed the limit in a large cluster.
  const bool of_gateway = json::find(service, {"metadata", "labels"}).contains(api::kGatewayPart);
  const std::vector<Frontend> outer = outer_addresses(service, here);
  const std::set<std::string> given = balancer::given_ports(service);

  for (const std::string& text : cluster_ips) {
    const auto cluster_ip = IpAddress::parse(text);
    if (!cluster_ip) continue;
    for (const auto& p : json::list_of(spec, "ports")) {
      const auto endpoints = endpoints_of(slices, *cluster_ip, p);
      Frontend f;
      f.ip = *cluster_ip;
      f.port = static_cast<uint16_t>(json::integer(p, "port"));
      f.protocol = protocol_number(json::str(p, "protocol", "TCP"));
      f.affinity_s = affinity;
      const bool held = f.protocol == IPPROTO_TCP && connection_hold(service);
      f.backends = choose_backends(endpoints, here, {internal_local, held, false});
      if (f.protocol == IPPROTO_UDP) f.serving = serving_backends(endpoints, here, false);
      out.push_back(f);

      const auto add_outer = [&](Frontend::Kind kind, const IpAddress& ip, const SourceRanges& sources) {
        const bool heeds_silence = kind == Frontend::Kind::kPoolAddress;
        f.kind = kind;
        f.ip = ip;
        f.sources = sources;
        f.keep_source = external_local;
        f.backends = choose_backends(endpoints, here, {external_local, held, heeds_silence});
        if (external_local)
          f.inside = of_gateway && !f.backends.empty() ? f.backends
                                                       : choose_backends(endpoints, here, {false, held, heeds_silence});
        if (f.protocol == IPPROTO_UDP) f.serving = serving_backends(endpoints, here, heeds_silence);
        out.push_back(f);
      };
      for (const Frontend& o : outer)
        if (o.ip.bits() == cluster_ip->bits() &&
            (o.kind != Frontend::Kind::kNodeAddress || given.contains(balancer::name_of_port(p, o.ip))))
          add_outer(o.kind, o.ip, o.sources);
      f.port = static_cast<uint16_t>(json::integer(p, "nodePort"));
      if (f.port != 0 && (type == "NodePort" || type == "LoadBalancer"))
        add_outer(Frontend::Kind::kNodePort, cluster_ip->first_of(0), {});
    }
  }
  return out;
}

EndpointCount count_endpoints(const std::vector<Json>& slices, const IpAddress& family, const std::string& node) {
  EndpointCount count;
  std::set<std::vector<std::string>> seen;  // one may be in two slices
  for (const Json& slice : slices) {
    if (json::str(slice, "addressType", "IPv4") != family_name(family)) continue;
    for (const Json& e : json::list_of(slice, "endpoints")) {
      const bool ready = json::boolean(e, {"conditions", "ready"}, true);
      count.any_ready |= ready;
      if (json::str(e, "nodeName") != node || !seen.insert(json::strings(json::find(e, "addresses"))).second) continue;
      if (ready) ++count.ready;
      else if (json::boolean(e, {"conditions", "serving"})) ++count.draining;
    }
  }
  return count;
}

}  // namespace skerry::proxy
