#include <doctest/doctest.h>

#include "kube/api/gateway.h"
#include "lib/json/yaml.h"
#include "net/ingress/setup.h"

namespace skerry::ingress {
namespace {

TEST_CASE("endpoints: a Service that holds connections is reached at its cluster IP while no pod is ready") {
  Json service = *json::parse_yaml(
      "{metadata: {annotations: {skerry.io/hold-connections: 60s}}, spec: {clusterIP: 10.43.0.9, ports: [{port: "
      "80}]}}");
  Json slice = *json::parse_yaml("{addressType: IPv4, ports: [{port: 8080}], endpoints: [{addresses: [10.42.0.5]}]}");
  const auto addresses_with = [&](const std::vector<Json>& slices) {
    const std::vector<Endpoint> endpoints = *endpoints_of(service, slices, "80");
    std::string all;
    for (const Endpoint& endpoint : endpoints) all += endpoint.address.str() + ":" + std::to_string(endpoint.port);
    return all;
  };
  CHECK(addresses_with({}) == "10.43.0.9:80");
  CHECK(addresses_with({slice}) == "10.42.0.5:8080");
  slice["endpoints"][0]["conditions"]["ready"] = false;
  CHECK(addresses_with({slice}) == "10.43.0.9:80");

  Json of_gateway = slice, link_local = slice;
  of_gateway["metadata"]["labels"][api::kGatewayPart] = "a";
  link_local["endpoints"][0]["addresses"][0] = "169.254.1.1";
  CHECK(addresses_with({of_gateway}).empty());
  CHECK(addresses_with({slice, link_local}).empty());
  service["spec"]["internalTrafficPolicy"] = "Local";
  CHECK(addresses_with({slice}).empty());
}

}  // namespace
}  // namespace skerry::ingress
