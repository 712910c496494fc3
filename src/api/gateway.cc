#include "api/gateway.h"

#include "base/strings.h"

namespace skerry::api {
namespace {

constexpr char kGatewayPlans[] = "skerry.io/gateway-plans", kGatewaySecrets[] = "skerry.io/gateway-secrets";
constexpr char kGatewayHosts[] = "skerry.io/gateway-hosts";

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
  GatewayCharter charter{lines(kGatewayPlans), lines(kGatewaySecrets)};
  for (const std::string& line : lines(kGatewayHosts))
    if (const auto words = split(line, ' '); words.size() == 2) charter.owners.emplace(words[0], words[1]);
  return charter;
}

Json GatewayCharter::service() const {
  Json object;
  object["metadata"]["name"] = kName;
  Json& notes = object["metadata"]["annotations"];
  notes[kGatewayPlans] = join({plans.begin(), plans.end()}, "\n");
  notes[kGatewaySecrets] = join({secrets.begin(), secrets.end()}, "\n");
  std::string hosts;
  for (const auto& [host, ns] : owners) hosts += host + " " + ns + "\n";
  notes[kGatewayHosts] = hosts;
  object["spec"]["clusterIP"] = "None";
  return object;
}

}  // namespace skerry::api
