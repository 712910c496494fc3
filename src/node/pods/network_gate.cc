#include "node/pods/network_gate.h"

#include "lib/base/ip_address.h"
#include "node/pods/own/static_manifest.h"
#include "node/pods/pod_status.h"
#include "node/pods/secondary_networks.h"

namespace skerry::agent {

network::PodNetwork* NetworkGate::get() const {
  MutexLock lock(mutex_);
  return network_;
}

void NetworkGate::set(network::PodNetwork* network) {
  MutexLock lock(mutex_);
  network_ = network;
}

Status NetworkGate::detach(const std::string& uid) const {
  network::PodNetwork* network = get();
  if (deps_.options.left_network) deps_.options.left_network(uid);
  Status secondary = detach_secondary_networks(deps_.options, [&](const std::string& other) { return other == uid; });
  if (network) TRY(network->detach(uid));
  return secondary;
}

void NetworkGate::wait_for_services() {
  const MonoTime deadline = deps_.clock.mono() + seconds(10);
  MutexLock lock(mutex_);
  while (!open_ && network_)
    if (!opened_.wait_until(lock.native(), deadline)) return;
}

void NetworkGate::open() {
  MutexLock lock(mutex_);
  open_ = true;
  opened_.notify_all();
}

void reserve_pod_ips(network::PodNetwork& network, const Json& pod) {
  const Json& status = json::find(pod, "status");
  if (is_terminal_status(status)) return;
  const std::string static_uid = mirrored_uid(pod);
  for (const Json& entry : json::list_of(status, "podIPs"))
    if (const auto address = IpAddress::parse(json::str(entry, "ip")))
      network.known_as(static_uid.empty() ? json::str(pod, {"metadata", "uid"}) : static_uid, *address);
}

}  // namespace skerry::agent
