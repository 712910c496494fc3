#include "net/ingress/setup.h"

#include <algorithm>
#include <set>

#include "kube/api/gateway.h"
#include "lib/base/strings.h"
#include "net/proxy/frontend.h"

namespace skerry::ingress {
namespace {

bool may_be_reached_through_service(const Json& slice) {
  if (json::find(slice, {"metadata", "labels"}).contains(api::kGatewayPart)) return false;
  for (const Json& endpoint : json::list_of(slice, "endpoints"))
    for (const std::string& text : json::strings(json::find(endpoint, "addresses")))
      if (const auto address = IpAddress::parse(text); !address || !may_be_dialled(*address)) return false;
  return true;
}

// The node holds only connections to the Service's own address. With a local traffic policy, it would go on holding
// them when a pod starts on another node.
std::optional<IpAddress> holding_address(const Json& service, const std::vector<Json>& slices, bool udp) {
  if (udp || !proxy::connection_hold(service) || json::str(service, {"spec", "internalTrafficPolicy"}) == "Local" ||
      !std::ranges::all_of(slices, may_be_reached_through_service))
    return std::nullopt;
  const auto address = IpAddress::parse(json::str(service, {"spec", "clusterIP"}));
  return address ? std::optional(*address) : std::nullopt;
}

}  // namespace

bool may_be_dialled(const IpAddress& address) {
  static const std::vector<IpRange> kNever = [] {
    std::vector<IpRange> ranges;
    for (const char* text : {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "::/96", "::ffff:0:0/96",
                             "fe80::/10", "ff00::/8", "fd00:ec2::/32"})
      ranges.push_back(*IpRange::parse(text));
    return ranges;
  }();
  return std::ranges::none_of(kNever, [&](const IpRange& range) { return range.contains(address); });
}

Result<std::vector<Endpoint>> endpoints_of(const Json& service, const std::vector<Json>& slices,
                                           const std::string& port, bool udp) {
  const std::string protocol = udp ? "UDP" : "TCP";
  if (json::str(service, {"spec", "type"}) == "ExternalName")
    return Error(Reason::kBadRequest, "is an ExternalName, which is not followed");
  const Json& ports = json::list_of(json::find(service, "spec"), "ports");
  const auto meant = std::find_if(ports.begin(), ports.end(), [&](const Json& p) {
    return json::str(p, "protocol", "TCP") == protocol &&
           (json::str(p, "name") == port || std::to_string(json::integer(p, "port")) == port);
  });
  if (meant == ports.end())
    return Error(Reason::kNotFound, service.is_null() ? "does not exist" : "has no " + protocol + " port " + port);
  const bool h2c = json::str(*meant, "appProtocol") == "kubernetes.io/h2c";
  const auto families = json::strings(json::find(service, {"spec", "ipFamilies"}));
  const bool v4_first = families.empty() || families[0] == "IPv4";
  std::set<Endpoint> ranks[4];  // ready of the first family, of the other; then those that end
  for (const Json& slice : slices) {
    // It leads back into this proxy, whatever has been made of its Service.
    if (json::find(slice, {"metadata", "labels"}).contains(api::kGatewayPart)) continue;
    uint16_t number = 0;
    for (const Json& p : json::list_of(slice, "ports"))
      if (json::str(p, "name") == json::str(*meant, "name")) number = static_cast<uint16_t>(json::integer(p, "port"));
    // Names are not checked as addresses are: "127.0.0.1" is one.
    if (number == 0 || !json::str(slice, "addressType").starts_with("IPv")) continue;
    for (const Json& endpoint : json::list_of(slice, "endpoints")) {
      const auto addresses = json::strings(json::find(endpoint, "addresses"));
      const auto address = IpAddress::parse(addresses.empty() ? "" : addresses[0]);
      const bool ready = json::boolean(endpoint, {"conditions", "ready"}, true);
      if (address && may_be_dialled(*address) && (ready || json::boolean(endpoint, {"conditions", "serving"})))
        ranks[(ready ? 0 : 2) + (address->is_v4() != v4_first)].insert({*address, number, h2c});
    }
  }
  if (ranks[0].empty() && ranks[1].empty())
    if (const auto address = holding_address(service, slices, udp))
      return std::vector<Endpoint>{{*address, static_cast<uint16_t>(json::integer(*meant, "port")), h2c}};
  for (const auto& rank : ranks)
    if (!rank.empty()) return std::vector<Endpoint>(rank.begin(), rank.end());
  return std::vector<Endpoint>();
}

Result<std::string> authorities_of(const Json& secret) {
  const auto value = [&](const char* key) { return base64_decode(json::str(secret, {"data", key})).value_or(""); };
  const std::string certificates = value("ca.crt"), revoked = value("ca.crl");
  if (certificates.find("BEGIN CERTIFICATE") == std::string::npos)
    return Error(Reason::kBadRequest, "ca.crt has no certificate");
  if (!revoked.empty() && revoked.find("BEGIN X509 CRL") == std::string::npos)
    return Error(Reason::kBadRequest, "ca.crl is not PEM");
  return certificates + "\n" + revoked;
}

}  // namespace skerry::ingress
