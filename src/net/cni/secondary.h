// Translates between a pod's request for a secondary network and the CNI. The formats are those of Multus.
#pragma once

#include <string>

#include "lib/json/json.h"
#include "net/podnet/links.h"

namespace skerry::cni {

// For Attachments::attach(). `request` is an element of the pod's annotation, and `args` its pod_arguments().
Result<Json> plan_secondary(const Json& definition, const Json& request, std::string args);

// Call it before an ADD, which may bring another default route.
Status keep_ranges_on_eth0(const std::string& netns_path, const std::vector<IpRange>& ranges);
// Applies the request's "default-route".
Status set_default_routes(const std::string& netns_path, const std::string& interface, const Json& request);

// An element of the pod's network status.
Json secondary_status(const std::string& network, const std::string& interface, const Json& result);

}  // namespace skerry::cni
