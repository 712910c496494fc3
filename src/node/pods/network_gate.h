// NetworkGate gives syncs the pod network, which comes up while the first pods are already being prepared.
//
// Thread-safe.
#pragma once

#include <string>

#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"
#include "net/podnet/pod_network.h"
#include "node/pods/pod_dependencies.h"

namespace skerry::agent {

class NetworkGate {
 public:
  explicit NetworkGate(const PodDependencies& deps) : deps_(deps) {}

  // Null while the node has no pod network.
  network::PodNetwork* get() const EXCLUDES_LOCK(mutex_);
  void set(network::PodNetwork* network) EXCLUDES_LOCK(mutex_);
  // Takes the pod off the network and out of the network policies.
  Status detach(const std::string& uid) const EXCLUDES_LOCK(mutex_);

  // Many programs exit if they cannot resolve or reach a Service, so after a boot their start waits here for open().
  // That is too short to be worth another sync. It returns after 10 seconds at most, and at once without a pod network.
  void wait_for_services() EXCLUDES_LOCK(mutex_);
  // DNS and the Service proxy are up, or the agent is stopping.
  void open() EXCLUDES_LOCK(mutex_);

 private:
  const PodDependencies& deps_;
  mutable Mutex mutex_;
  ConditionVariable opened_;
  network::PodNetwork* network_ GUARDED_BY(mutex_) = nullptr;
  bool open_ GUARDED_BY(mutex_) = false;
};

// Reserves the addresses in the pod's status. While the server is unreachable, other nodes still route to and trust
// them.
void reserve_pod_ips(network::PodNetwork& network, const Json& pod);

}  // namespace skerry::agent
