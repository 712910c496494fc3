#include "control/controllers/topology_hints.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

using namespace skerry;

TEST_CASE("topology hints: by the Service's wish, or by the shares of zones") {
  const char* const automatic = "{metadata: {annotations: {service.kubernetes.io/topology-mode: Auto}}}";
  const controllers::ZoneShares halves = {{"a", 0.5}, {"b", 0.5}};
  const struct {
    const char* service;
    controllers::ZoneShares shares;
    std::string zones, hints;  // a letter for each endpoint; '-': none; a capital: for its node, too
  } rows[] = {
      {"{}", halves, "ab", "--"},
      {"{spec: {trafficDistribution: PreferClose}}", {}, "aab-", "aab-"},
      {"{spec: {trafficDistribution: PreferSameNode}}", {}, "ab", "AB"},
      {automatic, halves, "abab", "abab"},
      {automatic, halves, "aaab", "aabb"},
      {automatic, halves, "aab", "---"},  // one would carry half of all
      {automatic, halves, "abbbbaa", "abbbbaa"},
      {automatic, halves, "aba-", "----"},
      {automatic, halves, "a", "-"},
      {automatic, {{"a", 1}}, "aa", "--"},
      {automatic, {{"a", 0.75}, {"b", 0.25}}, "abab", "abaa"},
  };
  for (const auto& row : rows) {
    CAPTURE(row.zones);
    std::vector<controllers::ServiceEndpoint> endpoints(row.zones.size());
    for (size_t i = 0; i < endpoints.size(); ++i) {
      endpoints[i].endpoint = *json::parse_yaml("{nodeName: one, conditions: {ready: true}}");
      if (row.zones[i] != '-') endpoints[i].endpoint["zone"] = row.zones.substr(i, 1);
    }
    controllers::add_hints(*json::parse_yaml(row.service), row.shares, endpoints);
    std::string hints;
    for (const auto& e : endpoints) {
      const Json& zones = json::find(e.endpoint, {"hints", "forZones"});
      hints += zones.empty() ? "-" : json::str(zones[0], "name");
      if (!json::find(e.endpoint, {"hints", "forNodes"}).empty()) hints.back() -= 'a' - 'A';
    }
    CHECK(hints == row.hints);
  }
}
