#include "control/controllers/topology_hints.h"

#include <algorithm>
#include <cmath>

#include "kube/api/pod.h"
#include "kube/api/quantity.h"

namespace skerry::controllers {
namespace {

constexpr double kMostOverload = 1.2;

void put_hint(Json& endpoint, const char* kind, const std::string& name) {
  if (!name.empty()) endpoint["hints"][kind].emplace_back()["name"] = name;
}

void hint_by_shares(const ZoneShares& shares, std::vector<ServiceEndpoint>& endpoints) {
  std::vector<Json*> ready;
  std::map<std::string, int> at_home;
  for (ServiceEndpoint& e : endpoints) {
    if (!json::boolean(e.endpoint, {"conditions", "ready"})) continue;
    const std::string zone = json::str(e.endpoint, "zone");
    if (zone.empty()) return;
    ready.push_back(&e.endpoint);
    ++at_home[zone];
  }
  if (shares.size() < 2) return;
  const auto all = static_cast<double>(ready.size());
  std::map<std::string, int> places;
  auto left = static_cast<int>(ready.size());
  for (const auto& [zone, share] : shares)
    left -= places[zone] = std::max(1, static_cast<int>(std::ceil(share * all / kMostOverload - 1e-9)));
  if (left < 0) return;
  for (; left > 0; --left) {  // to the zone that lacks the most; among equals to one that has its own
    const auto lack = [&](const auto& zone) {
      return std::pair(zone.second * all - places[zone.first], at_home[zone.first] - places[zone.first]);
    };
    ++places[std::ranges::max_element(shares, {}, lack)->first];
  }
  std::erase_if(ready, [&](Json* e) {
    const auto home = places.find(json::str(*e, "zone"));
    if (home == places.end() || home->second == 0) return false;
    --home->second;
    put_hint(*e, "forZones", home->first);
    return true;
  });
  for (auto& [zone, free] : places)
    for (; free > 0; --free, ready.pop_back()) put_hint(*ready.back(), "forZones", zone);
}

}  // namespace

std::string zone_of_node(const api::Object& node) {
  const std::string* zone = api::find_label(node.meta().labels, "topology.kubernetes.io/zone");
  return zone ? *zone : "";
}

bool wants_shares_of_zones(const Json& service) {
  const Json& notes = json::find(service, {"metadata", "annotations"});
  const std::string mode = json::str(notes, "service.kubernetes.io/topology-aware-hints",
                                     json::str(notes, "service.kubernetes.io/topology-mode"));
  return mode == "Auto" || mode == "auto";
}

ZoneShares shares_of_zones(const std::vector<api::ObjectPtr>& nodes) {
  ZoneShares shares;
  double all = 0;
  for (const api::ObjectPtr& object : nodes) {
    const api::Labels& labels = object->meta().labels;
    if (api::find_label(labels, "node-role.kubernetes.io/control-plane") ||
        api::find_label(labels, "node-role.kubernetes.io/master"))
      continue;
    const Json node = object->json();
    if (json::str(api::find_condition(node, "Ready"), "status") != "True") continue;
    const auto cpu = api::Quantity::parse(json::str(node, {"status", "allocatable", "cpu"}));
    if (!cpu || cpu->milli_value() <= 0 || zone_of_node(*object).empty()) return {};
    shares[zone_of_node(*object)] += static_cast<double>(cpu->milli_value());
    all += static_cast<double>(cpu->milli_value());
  }
  for (auto& [zone, share] : shares) share /= all;
  return shares;
}

void add_hints(const Json& service, const ZoneShares& shares, std::vector<ServiceEndpoint>& endpoints) {
  if (wants_shares_of_zones(service)) return hint_by_shares(shares, endpoints);
  const std::string wish = json::str(service, {"spec", "trafficDistribution"});
  if (wish != "PreferClose" && wish != "PreferSameZone" && wish != "PreferSameNode") return;
  for (ServiceEndpoint& e : endpoints) {
    put_hint(e.endpoint, "forZones", json::str(e.endpoint, "zone"));
    if (wish == "PreferSameNode") put_hint(e.endpoint, "forNodes", json::str(e.endpoint, "nodeName"));
  }
}

}  // namespace skerry::controllers
