#include "kube/api/gateway.h"

#include <utility>

#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr char kGatewayPlans[] = "skerry.io/gateway-plans", kGatewaySecrets[] = "skerry.io/gateway-secrets";
constexpr char kGatewayHosts[] = "skerry.io/gateway-hosts", kMeshServices[] = "skerry.io/mesh-services";

HostOwners owners_in_lines(const std::string& text) {
  HostOwners owners;
  for (std::string_view line : split(text, '\n'))
    if (const auto words = split(line, ' '); words.size() == 2) owners.emplace(words[0], words[1]);
  return owners;
}

}  // namespace

GatewayCharter GatewayCharter::of(const ObjectPtr& service) {
  const Json object = service ? service->json() : Json();
  const auto lines = [&](const char* annotation) {
    const std::string text = json::str(object, {"metadata", "annotations", annotation});
    std::set<std::string> all;
    for (std::string_view line : split(text, '\n'))
      if (!line.empty()) all.emplace(line);
    return all;
  };
  return {lines(kGatewayPlans), lines(kGatewaySecrets),
          owners_in_lines(json::str(object, {"metadata", "annotations", kGatewayHosts})), lines(kMeshServices)};
}

Json GatewayCharter::service() const {
  Json object;
  object["metadata"]["name"] = kName;
  Json& notes = object["metadata"]["annotations"];
  notes[kGatewayPlans] = join({plans.begin(), plans.end()}, "\n");
  notes[kGatewaySecrets] = join({secrets.begin(), secrets.end()}, "\n");
  notes[kGatewayHosts] = host_lines(owners);
  notes[kMeshServices] = join({routed.begin(), routed.end()}, "\n");
  return object;
}

HostOwners hosts_in(const Json& ledger) { return owners_in_lines(json::str(ledger, {"data", "hosts"})); }

std::string host_lines(const HostOwners& owners) {
  std::string lines;
  for (const auto& [host, ns] : owners) lines += host + " " + ns + "\n";
  return lines;
}

HostOwners settle_hosts(const HostOwners& by_ingress, const HostClaims& by_gateways, const HostOwners& before) {
  HostClaims claims(by_ingress.begin(), by_ingress.end());
  claims.insert(claims.end(), by_gateways.begin(), by_gateways.end());
  HostOwners kept;
  for (const auto& [host, ns] : claims)
    if (const auto had = before.find(host); had != before.end() && had->second == ns) kept.insert(*had);
  HostOwners owners = kept;
  for (size_t i = 0; i < claims.size(); i++) {
    const auto& [host, ns] = claims[i];
    const HostOwners& older = i < by_ingress.size() ? kept : owners;  // among its own hosts the charter has decided
    bool is_free = true, nearest = true;
    for (const std::string& wildcard : wildcards_keeping(host)) {
      const auto over = older.find(wildcard), of_ingress = by_ingress.find(wildcard);
      const bool is_near = std::exchange(nearest, false);
      if (over == older.end() || (!is_near && of_ingress != by_ingress.end() && *of_ingress == *over)) continue;
      is_free = over->second == ns;
      break;
    }
    if (is_free) owners.emplace(host, ns);
  }
  return owners;
}

std::vector<std::string> wildcards_keeping(const std::string& host) {
  std::vector<std::string> all;
  for (size_t dot = host.find('.'); dot != host.npos; dot = host.find('.', dot + 1))
    if (all.empty() || dot != host.rfind('.')) all.push_back("*" + host.substr(dot));
  return all;
}

}  // namespace skerry::api
