// The data path test: real packets from the node to a pod, between two pods, to a Service and to the cluster DNS. The
// pods are empty network namespaces, so the test needs neither an image nor the server.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "lib/base/ip_address.h"
#include "lib/base/result.h"
#include "net/podnet/inspector.h"

namespace skerry::app {

struct DataPath {
  std::string instance;
  std::string dns_name;                    // a name to ask for
  std::vector<IpAddress> dns_addresses{};  // on the bridge; empty: the node serves no DNS
  uint16_t dns_port = 0;
  std::vector<IpAddress> dns_services{};  // the cluster addresses that route to those
  std::vector<IpRange> pod_ranges{};      // the cluster's
};

// Returns what failed, its cause and the remedy; empty if everything works. An Error means that the test could not be
// set up. Takes milliseconds if it passes and seconds if it fails; it returns early, without a verdict, once `stop`.
Result<std::string> test_data_path(network::Inspector& network, const DataPath& path, const std::atomic<bool>& stop);

}  // namespace skerry::app
