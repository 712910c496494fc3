// Translates between a pod's request for a secondary network and the CNI. The formats are those of Multus.
#pragma once

#include <string>

#include "lib/json/json.h"
#include "net/podnet/links.h"

namespace skerry::cni {

// For Attachments::attach(). `request` is an element of the pod's annotation, and `args` its pod_arguments().
Result<Json> plan_secondary(const Json& definition, const Json& request, std::string args);

// Applies the request's "default-route", if it has one. The cluster's ranges stay on the pod network.
Status set_default_routes(const std::string& netns_path, const std::string& interface, const Json& request,
                          const std::vector<IpRange>& cluster_ranges);

// An element of the pod's network status.
Json secondary_status(const std::string& network, const std::string& interface, const Json& result);

}  // namespace skerry::cni
