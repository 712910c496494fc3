// NodeServices: starts a node's DNS server and service proxy, retries until both run, and then monitors the data path.
// The node is not ready while either fails. Both keep serving pods after Skerry has stopped.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "kube/client/client.h"
#include "lib/base/executor.h"
#include "lib/base/thread.h"
#include "lib/base/thread_annotations.h"
#include "net/dns/process.h"
#include "net/podnet/pod_network.h"
#include "net/policy/enforcer.h"
#include "net/proxy/proxy.h"
#include "net/selftest/data_path_monitor.h"
#include "node/agent/node_core.h"
#include "node/common/kubelet_routes.h"
#include "node/networking/settings.h"

namespace skerry::agent {

class NodeServices {
 public:
  // Construct it before the mirror starts. The references must outlive it.
  NodeServices(const NetworkSettings& settings, NodeCore& core, client::Client& uplink, policy::Enforcer& policies);

  // Adds /stats/connections.
  void add_routes(KubeletRoutes& routes);

  // Call it once. It returns after the first attempt, whether that succeeded or not.
  void start(network::PodNetwork& network, bool uses_cni) EXCLUDES_LOCK(mutex_);
  // Ends the retries and the data path test. A later start() does nothing.
  void stop_monitoring() EXCLUDES_LOCK(mutex_);
  // Call it after stop_monitoring(), which guarantees that no proxy is created afterwards.
  void stop_proxy() EXCLUDES_LOCK(mutex_);
  // Stops sending records to the DNS server. Call it after stop_monitoring().
  void stop_dns_updates() EXCLUDES_LOCK(mutex_);
  // Lets other nodes take over this node's load balancer addresses, because the host is shutting down.
  void release_addresses() EXCLUDES_LOCK(mutex_);
  // Why the rules for Services cannot be written, or an empty string.
  std::string rules_fault() const { return *rules_fault_.lock(); }

 private:
  using Addresses = std::vector<IpAddress>;
  void attempt_start(seconds last_delay) REQUIRES_LOCK(mutex_);
  Status start_missing(const Addresses& bridge) REQUIRES_LOCK(mutex_);
  void start_proxy(const Addresses& bridge) REQUIRES_LOCK(mutex_);
  void report_fault(const std::string& fault) REQUIRES_LOCK(mutex_);
  void monitor_data_path(const Addresses& bridge) REQUIRES_LOCK(mutex_);
  Addresses bridge_addresses() const REQUIRES_LOCK(mutex_);
  std::vector<proxy::Frontend> dns_frontends(const Addresses& bridge) const REQUIRES_LOCK(mutex_);
  Result<uint16_t> start_dns(const Addresses& bridge);
  Result<std::unique_ptr<proxy::Proxy>> create_proxy();
  std::string api_service_name() const;

  const NetworkSettings& settings_;
  NodeCore& core_;
  client::Client& uplink_;
  policy::Enforcer& policies_;
  dns::Process dns_;
  Guarded<std::string> rules_fault_;

  Mutex mutex_;  // It is held for a whole attempt to start.
  network::PodNetwork* network_ GUARDED_BY(mutex_) = nullptr;
  bool uses_cni_ GUARDED_BY(mutex_) = false;
  bool stopping_ GUARDED_BY(mutex_) = false;
  uint16_t dns_port_ GUARDED_BY(mutex_) = 0;  // It is 0 until the DNS server runs.
  std::string fault_ GUARDED_BY(mutex_);      // The error of the last attempt.
  std::unique_ptr<proxy::Proxy> proxy_ GUARDED_BY(mutex_);
  std::unique_ptr<app::DataPathMonitor> data_path_ GUARDED_BY(mutex_);

  Executor retries_;  // It has threads only after an attempt has failed.
};

}  // namespace skerry::agent
