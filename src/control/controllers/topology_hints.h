// Hints in EndpointSlices: which zone or node is to use an endpoint. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "control/controllers/endpoint_plan.h"

namespace skerry::controllers {

std::string zone_of_node(const api::Object& node);

// service.kubernetes.io/topology-mode: Auto. It goes before trafficDistribution.
bool wants_shares_of_zones(const Json& service);

// Each zone's part of the processors of the ready workers; none where one of them has no zone.
using ZoneShares = std::map<std::string, double>;
ZoneShares shares_of_zones(const std::vector<api::ObjectPtr>& nodes);

// By shares, each zone gets ready endpoints in proportion, its own first; there are no hints where that would load
// some with a fifth more than their part. By trafficDistribution, each endpoint is for its own zone, or node.
void add_hints(const Json& service, const ZoneShares& shares, std::vector<ServiceEndpoint>& endpoints);

}  // namespace skerry::controllers
