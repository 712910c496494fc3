// NodeNetwork: the networking of a node on a real host. It owns the pod network, the network policy enforcer, the DNS
// server, the service proxy and the ingress.
//
// The pod network, DNS and the proxy start when the agent knows the node's pod CIDRs, from the mirror or from the
// server. Thread-safe, except for the functions that are called before the node starts.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kube/client/client.h"
#include "lib/base/thread.h"
#include "lib/base/thread_annotations.h"
#include "net/ingress/entrance.h"
#include "net/podnet/forwarder.h"
#include "net/policy/enforcer.h"
#include "node/agent/network_provider.h"
#include "node/agent/node_core.h"
#include "node/common/kubelet_routes.h"
#include "node/networking/mesh_key.h"
#include "node/networking/node_services.h"
#include "node/networking/settings.h"

namespace skerry::agent {

class NodeNetwork final : public NetworkProvider {
 public:
  // Construct it before the mirror starts. The references must outlive it.
  NodeNetwork(NetworkSettings settings, NodeCore& core, client::Client& uplink);

  // Adds the statistics of the service proxy and the ingress. Call it before the node starts.
  void add_routes(KubeletRoutes& routes);
  // Sets the one handler that receives the built-in pod network before any pod is attached to it. Call it before the
  // node starts.
  void on_forwarder(std::function<void(network::Forwarder&)> handler);

  policy::Enforcer& policies() { return *policies_; }
  NodeServices& services() { return services_; }
  ingress::Entrance& ingress_proxy() { return *ingress_; }

  Result<network::PodNetwork*> create_pod_network(const std::string& pod_cidrs) override EXCLUDES_LOCK(mutex_);
  void start_services(network::PodNetwork& network) override EXCLUDES_LOCK(mutex_);
  void restart_for_new_pod_cidr() override { settings_.request_restart(); }
  std::vector<std::string> rule_faults() const override { return {policies_->fault(), services_.rules_fault()}; }
  Result<bool> admit_pod(const Json& pod, const std::vector<std::string>& addresses) override;
  void release_pod(const std::string& uid) override;

 private:
  bool should_use_cni() const;
  Result<std::unique_ptr<network::PodNetwork>> create_built_in(const network::PodNetworkConfig& config);
  Result<std::unique_ptr<network::PodNetwork>> create_with_cni(const network::PodNetworkConfig& config);
  void set_ingress_ports(const std::set<uint16_t>& ports) EXCLUDES_LOCK(mutex_);

  const NetworkSettings settings_;
  NodeCore& core_;
  std::function<void(network::Forwarder&)> forwarder_handler_;
  std::atomic<bool> uses_cni_{false};  // If so, network policies are left to the plugins.

  Mutex mutex_;
  std::unique_ptr<network::PodNetwork> network_ GUARDED_BY(mutex_);
  std::set<uint16_t> ingress_ports_ GUARDED_BY(mutex_);  // The ingress may listen before the pod network exists.

  const std::unique_ptr<policy::Enforcer> policies_;
  NodeServices services_;
  MeshKey mesh_key_;
  const std::unique_ptr<ingress::Entrance> ingress_;
};

}  // namespace skerry::agent
