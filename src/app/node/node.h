// NodeProcess: constructs the components of one node in dependency order, and starts and stops them as one list.
//
// Each component receives the components that it needs, and none calls back into this class. The node has only a
// client, so it works the same whether the server is in this process or remote.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "app/config/options.h"
#include "app/node/host_check_thread.h"
#include "app/node/node_config.h"
#include "kube/client/client.h"
#include "kube/lan_discovery/lan.h"
#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "lib/os/host_watch.h"
#include "node/agent/agent.h"
#include "node/agent/disk_health.h"
#include "node/agent/machine_claim_watcher.h"
#include "node/agent/node_core.h"
#include "node/common/component_list.h"
#include "node/common/node_metrics.h"
#include "node/cri/service.h"
#include "node/devices/pod_resources.h"
#include "node/images/image_folder.h"
#include "node/images/signature_gate.h"
#include "node/images/supply.h"
#include "node/join/join.h"
#include "node/kubelet/kubelet_server.h"
#include "node/networking/node_network.h"
#include "node/peers/neighbours.h"
#include "node/runtime/local_runtime.h"
#include "ops/local_api/local_api.h"
#include "ops/local_api/site.h"
#include "ops/node_settings/follower.h"
#include "ops/replace/steward.h"
#include "ops/telemetry/node_sources.h"
#include "ops/upgrade/follower.h"
#include "ops/upgrade/os_follower.h"
#include "ops/wake/follower.h"

namespace skerry::app {

class NodeProcess {
 public:
  // `options`, `uplink`, `host` and `clock` must outlive the node. Destroying the node stops it and leaves its pods
  // running. Close the uplink first, because components wait for their requests in flight.
  static Result<std::unique_ptr<NodeProcess>> start(const Options& options, const Layout& layout, NodeConfig config,
                                                    client::Client& uplink, os::HostWatch& host, const Clock& clock);
  // Stops the pods, because the host is shutting down.
  void shut_down();

  // The remaining functions are thread-safe.

  // Whether the server has accepted this node since the start.
  bool registered() const { return core_->status().registered(); }
  // The number of pod CIDRs that the server has assigned to this node, which is one for each IP family.
  size_t families() const { return families_; }
  uint16_t endpoint_port() const { return kubelet_->port(); }
  runtime::Runtime& container_runtime() { return *runtime_; }
  agent::KubeletApi& kubelet_api() { return *agent_; }
  void set_ip(const std::string& ip);
  // Passes renewed certificates to the components that use them.
  Status renew(const NodeIdentity& identity);
  void record_renewal_error() { metrics_->record_renewal_error(); }

 private:
  NodeProcess(const Options& options, const Layout& layout, NodeConfig config, client::Client& uplink,
              os::HostWatch& host, const Clock& clock);
  Status prepare_host() const;
  Status create_components();
  Status start_components();

  Status create_runtime(const UplinkAllowance& allowance);
  void watch_cluster();
  void create_peers();
  void create_image_folder();
  void create_node_backup();
  void create_local_changes();
  void create_kubelet_api();
  void watch_host();
  void start_cri();
  void start_lan_discovery();
  void start_local_api();
  void start_upgrades();
  void start_settings();
  void start_os_updates();
  void start_spares();
  void record_certificates(const NodeIdentity& identity);
  lan::Offer lan_offer(const NodeIdentity& identity) const;

  const Options& options_;
  const Layout layout_;
  const NodeConfig config_;
  const std::unique_ptr<agent::MachineClaim> machine_claim_;  // Null on a single server.
  client::Client& uplink_;
  os::HostWatch& host_;
  const Clock& clock_;
  std::atomic<size_t> families_{0};

  // These are in the order of their construction, and do not change while the node runs.
  std::shared_ptr<agent::NodeMetrics> metrics_;
  std::unique_ptr<client::Client> measured_uplink_;
  std::unique_ptr<supply::Supply> image_puller_;
  std::unique_ptr<runtime::Runtime> runtime_;
  std::unique_ptr<agent::NodeCore> core_;
  std::unique_ptr<neighbours::Neighbours> peers_;
  std::unique_ptr<agent::NodeNetwork> network_;
  std::unique_ptr<agent::SignatureGate> signatures_;
  std::unique_ptr<agent::Agent> agent_;
  std::unique_ptr<agent::ImageFolder> image_folder_;
  std::unique_ptr<estate::Steward> node_backup_;
  std::unique_ptr<onsite::Site> local_changes_;        // Null on a server, unless its node uses local changes.
  std::unique_ptr<telemetry::NodeSources> telemetry_;  // Null without a backend.
  std::unique_ptr<cri::Service> cri_;
  std::unique_ptr<agent::KubeletServer> kubelet_;
  std::unique_ptr<agent::PodResources> pod_resources_;
  std::unique_ptr<agent::DiskHealth> disk_health_;
  std::unique_ptr<agent::MachineClaimWatcher> claim_watcher_;
  std::vector<os::HostWatch::Subscription> host_subscriptions_;
  std::unique_ptr<LocalApi> local_api_;
  std::unique_ptr<HostCheckThread> host_checks_;
  std::unique_ptr<lan::Responder> lan_;  // Null if LAN discovery is off.
  std::unique_ptr<upgrade::Follower> upgrades_;
  std::unique_ptr<node_settings::Follower> settings_;
  std::unique_ptr<upgrade::OsFollower> os_updates_;
  std::unique_ptr<wake::Follower> spares_;

  agent::ComponentList components_;  // It must be last, so that everything stops before anything is destroyed.
};

}  // namespace skerry::app
