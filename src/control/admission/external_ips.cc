#include <algorithm>
#include <set>

#include "control/admission/plugins.h"
#include "kube/api/node.h"
#include "kube/api/pod.h"
#include "lib/base/ip_address.h"

namespace skerry::admission {
namespace {

// An address of IPv6 has many spellings.
std::string spelled_one_way(const std::string& text) {
  const auto ip = IpAddress::parse(text);
  return ip ? ip->unmapped().str() : text;
}

std::set<std::string> external_ips_of(const Json& service) {
  std::set<std::string> out;
  for (const auto& ip : json::array_or_empty(json::find(service, {"spec", "externalIPs"})))
    if (ip.is_string()) out.insert(spelled_one_way(ip.get<std::string>()));
  return out;
}

std::set<std::string> ingress_ips_of(const Json& service) {
  std::set<std::string> out;
  for (const auto& i : json::array_or_empty(json::find(service, {"status", "loadBalancer", "ingress"})))
    if (std::string ip = json::str(i, "ip"); !ip.empty()) out.insert(spelled_one_way(ip));
  return out;
}

// "ip:port"
std::set<std::string> taken_over_by(const Json& service) {
  std::set<std::string> ips = external_ips_of(service), out;
  ips.merge(ingress_ips_of(service));
  for (const auto& ip : ips)
    for (const auto& port : json::array_or_empty(json::find(service, {"spec", "ports"})))
      if (json::str(port, "protocol", "TCP") == "TCP")
        out.insert(ip + ":" + std::to_string(json::integer(port, "port")));
  return out;
}

class ExternalIps final : public Plugin {
 public:
  ExternalIps(Reader reader, const auth::Authorizer& authorizer, const std::vector<std::string>& ranges)
      : reader_(std::move(reader)), authorizer_(authorizer) {
    for (const auto& text : ranges)
      if (auto range = IpRange::parse(text)) ranges_.push_back(*range);
  }
  std::string_view name() const override { return "DenyServiceExternalIPs"; }

  Status validate(Attempt& a) override {
    const std::string& sub = a.request.subresource;
    if (!a.object || !a.request.gvr.group.empty() || a.request.gvr.resource != "services" ||
        (!sub.empty() && sub != "status"))
      return {};
    const Json none, &before = a.existing ? *a.existing : none;
    std::set<std::string> asked = external_ips_of(*a.object), had = external_ips_of(before);
    const bool more = std::any_of(asked.begin(), asked.end(), [&](auto& ip) { return !had.contains(ip); });
    if (more && !may_write_status(a))
      return refuse(
          a, "Use of external IPs is denied by admission control: it requires permission to update services/status");

    asked.merge(ingress_ips_of(*a.object));
    had.merge(ingress_ips_of(before));
    for (const std::string& ip : asked)
      if (auto address = IpAddress::parse(ip); address && !had.contains(ip))
        for (const IpRange& range : own_ranges())
          if (range.contains(*address))
            return refuse(a, "external IP " + ip + " is in the cluster's own range of pods or Services");
    const std::set<std::string> was = taken_over_by(before);
    std::set<std::string> now = taken_over_by(*a.object);
    std::erase_if(now, [&](auto& address) { return was.contains(address); });
    if (now.empty()) return {};
    for (const std::string& address : system_addresses())
      if (now.contains(address))
        return refuse(a, "external address " + address + " is the API server's or a node's own");
    return {};
  }

 private:
  bool may_write_status(const Attempt& a) const {
    auth::Attributes wanted;
    wanted.user = a.request.user;
    wanted.verb = "update";
    wanted.version = "v1";
    wanted.resource = "services";
    wanted.subresource = "status";
    wanted.ns = a.request.ns;
    wanted.name = a.name();
    return authorizer_.authorize(wanted).allowed();
  }

  std::vector<IpRange> own_ranges() const {
    std::vector<IpRange> all = ranges_;
    for (const auto& object : reader_.list(api::kServiceCidrs, ""))
      if (const Json value = object->json(); object->meta().deleting || api::condition_is_true(value, "Ready"))
        for (const std::string& text : json::strings(json::find(value, {"spec", "cidrs"})))
          if (auto range = IpRange::parse(text)) all.push_back(*range);
    return all;
  }

  // Where the API servers and the nodes' kubelets listen.
  std::set<std::string> system_addresses() const {
    std::set<std::string> out;
    const auto endpoints = reader_.find(api::kEndpoints, "default", "kubernetes");
    if (const Json value = endpoints ? endpoints->json() : Json(); !value.is_null())
      for (const auto& subset : json::array_or_empty(json::find(value, "subsets")))
        for (const auto& address : json::array_or_empty(json::find(subset, "addresses")))
          for (const auto& port : json::array_or_empty(json::find(subset, "ports")))
            out.insert(json::str(address, "ip") + ":" + std::to_string(json::integer(port, "port")));
    for (const auto& node : reader_.list(api::kNodes, "")) {
      const Json value = node->json();
      const std::string port =
          std::to_string(json::integer(value, {"status", "daemonEndpoints", "kubeletEndpoint", "Port"}));
      for (const auto& address : api::machine_addresses(value)) out.insert(spelled_one_way(address) + ":" + port);
    }
    return out;
  }

  const Reader reader_;
  const auth::Authorizer& authorizer_;
  std::vector<IpRange> ranges_;
};

}  // namespace

std::unique_ptr<Plugin> make_external_ips(Reader reader, const auth::Authorizer& authorizer,
                                          const std::vector<std::string>& cluster_ranges) {
  return std::make_unique<ExternalIps>(std::move(reader), authorizer, cluster_ranges);
}

}  // namespace skerry::admission
