#include "ingress/setup.h"

#include <algorithm>
#include <set>

namespace skerry::ingress {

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
  std::set<Endpoint> ready, ending;
  for (const Json& slice : slices) {
    uint16_t number = 0;
    for (const Json& p : json::list_of(slice, "ports"))
      if (json::str(p, "name") == json::str(*meant, "name")) number = static_cast<uint16_t>(json::integer(p, "port"));
    // Names are not checked as addresses are: "127.0.0.1" is one.
    if (number == 0 || json::str(slice, "addressType") != "IPv4") continue;
    for (const Json& endpoint : json::list_of(slice, "endpoints")) {
      const auto addresses = json::strings(json::find(endpoint, "addresses"));
      const auto address = IpAddress::parse_v4(addresses.empty() ? "" : addresses[0]);
      if (!address) continue;
      if (json::boolean(endpoint, {"conditions", "ready"}, true)) ready.insert({*address, number});
      else if (json::boolean(endpoint, {"conditions", "serving"})) ending.insert({*address, number});
    }
  }
  const auto& chosen = ready.empty() ? ending : ready;
  return std::vector<Endpoint>(chosen.begin(), chosen.end());
}

}  // namespace skerry::ingress
