// NetworkProvider: what the agent needs from the node's networking. node/networking implements it on a real host.
//
// The agent calls it on the pod executor, so no function may wait for the server.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"
#include "net/podnet/pod_network.h"

namespace skerry::agent {

class NetworkProvider {
 public:
  virtual ~NetworkProvider() = default;

  // Creates the pod network, which the provider owns. `pod_cidrs` is the Node's spec.podCIDRs, joined by a comma. The
  // agent retries until one call succeeds, and makes no further call after that.
  virtual Result<network::PodNetwork*> create_pod_network(const std::string& pod_cidrs) = 0;
  // Makes DNS and Services available on that network. It is called once, and containers start when it returns.
  virtual void start_services(network::PodNetwork& network) = 0;
  // The Node has got another pod CIDR than the network has. DNS and Services listen in the old one until a restart.
  virtual void restart_for_new_pod_cidr() = 0;
  // Why the rules for network policies and Services cannot be written. An empty string stands for no fault.
  virtual std::vector<std::string> rule_faults() const = 0;

  // Returns true once the network policies of a pod with these addresses are in force, and false if the caller should
  // ask again shortly. An error explains why the pod must not start yet.
  virtual Result<bool> admit_pod(const Json& pod, const std::vector<std::string>& addresses) = 0;
  virtual void release_pod(const std::string& uid) = 0;
};

}  // namespace skerry::agent
