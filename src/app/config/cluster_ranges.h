// Cluster ranges: keeps cluster-cidr and service-cidr clear of the host's own networks.
//
// A new cluster replaces a default range that overlaps one. The choice is stored beside the CAs, so snapshots and
// joining servers get it with them. A cluster that has started once keeps its ranges.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "lib/base/ip_address.h"

namespace skerry::app {

// The value of "cluster-cidr" or "service-cidr": as it is set, as the cluster has chosen it, or as a new cluster would.
std::string range_setting(const Options& options, std::string_view setting);

// Call at each start of a server, before its CAs are created. For a new cluster, it stores the choice, and refuses
// ranges that overlap a network of the host.
Status settle_ranges(const Options& options, const Layout& layout);

// Refuses a server that is about to join a cluster whose kChosenRangesFile holds `chosen`.
Status check_ranges_to_join(const Options& options, const std::string& chosen);

}  // namespace skerry::app
