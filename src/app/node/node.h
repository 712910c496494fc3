// NodeProcess: runtime, agent, pod network, service proxy, DNS and the kubelet's endpoint of one node, put together.
//
// It cannot tell whether the server is in this process or far away: all it has is a client. The network's parts come
// up once the node knows its range of addresses, from the server or from what it remembers.
#pragma once

#include <pthread.h>

#include <atomic>
#include <memory>
#include <string>

#include "app/config/options.h"
#include "kube/client/client.h"
#include "kube/lan_discovery/lan.h"
#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/thread.h"
#include "net/dns/process.h"
#include "net/ingress/entrance.h"
#include "net/policy/enforcer.h"
#include "net/proxy/proxy.h"
#include "net/selftest/data_path_monitor.h"
#include "node/agent/agent.h"
#include "node/common/node_metrics.h"
#include "node/images/image_folder.h"
#include "node/images/supply.h"
#include "node/join/join.h"
#include "node/kubelet/kubelet_server.h"
#include "node/peers/neighbours.h"
#include "node/runtime/local_runtime.h"
#include "ops/local_api/local_api.h"
#include "ops/local_api/site.h"
#include "ops/replace/steward.h"
#include "ops/upgrade/follower.h"

namespace skerry::app {

struct NodeConfig {
  std::string name;
  std::string ip;         // one, or one of each family with a comma
  NodeIdentity identity;  // certificates and what the cluster is like
  // How it stands with the server. Any thread. Null: the server is in this process.
  std::function<Uplink()> uplink_state = nullptr;
  // Is told the URLs of the cluster's servers, none if it has but one: from the mirror's disk before the node first
  // asks any, and when they change. Must not block.
  std::function<void(const std::vector<std::string>&)> servers = nullptr;
  std::function<std::string()> server_in_use = nullptr;  // its URL; null: it is in this process
  // Of a server elsewhere: RemoteClient's beat() and wire_bytes().
  std::function<Result<milliseconds>()> beat = nullptr;
  std::function<uint64_t()> wire_bytes = nullptr;
  bool far_from_server = false;  // an agent
};

class NodeProcess {
 public:
  static Result<std::unique_ptr<NodeProcess>> start(const Options& options, const Layout& layout, NodeConfig config,
                                                    client::Client& uplink, const Clock& clock);
  ~NodeProcess();    // pods run on
  void shut_down();  // or not, as the machine goes down

  // Has the server taken this node since the start?
  bool registered() const { return agent_->registered(); }
  // How many ranges of pods the server has given this node: one for each family of the cluster. Any thread.
  size_t families() const { return families_; }
  // For the tunnel (node_tunnel.cc). Any thread.
  uint16_t endpoint_port() const { return kubelet_->port(); }
  bool has_pod_at(const IpAddress& address, uint16_t port);
  void set_ip(const std::string& ip) { agent_->set_node_ip(ip); }
  // After its certificates were renewed: what its endpoint shows, and whom it believes.
  Status renew(const NodeIdentity& identity) {
    supply_->renew(client_tls(identity));
    if (lan_) lan_->set(offer_on_lan(identity));
    neighbours_->renew(among_neighbours(identity));
    record_certificates(identity);
    return kubelet_->reload_tls(kubelet_tls(identity));
  }
  void record_renewal_error() { metrics_->record_renewal_error(); }

 private:
  static Result<std::unique_ptr<NodeProcess>> begin(const Options& options, const Layout& layout, NodeConfig config,
                                                    client::Client& uplink, const Clock& clock);
  NodeProcess(const Options& options, const Layout& layout, NodeConfig config, const Clock& clock);
  Result<agent::AgentOptions> agent_options() const;
  void record_certificates(const NodeIdentity& identity);
  bool uses_plugins() const;
  Result<std::unique_ptr<network::PodNetwork>> make_network(const std::string& pod_cidr);
  // node_services.cc
  std::vector<IpAddress> bridge_addresses(const std::string& primary) const;
  std::vector<proxy::Frontend> dns_frontends(const std::vector<IpAddress>& bridge, uint16_t port) const;
  Result<uint16_t> start_dns(const std::vector<IpAddress>& bridge);
  Result<std::unique_ptr<proxy::Proxy>> make_proxy();
  Status start_services(network::PodNetwork& network, client::Client& uplink, const std::vector<IpAddress>& bridge);
  void bring_up_services(network::PodNetwork& network, client::Client& uplink, seconds last_pause = {});
  void watch_data_path(network::PodNetwork& network, const std::vector<IpAddress>& bridge, uint16_t dns_port);

  void admit_ingress_ports(const std::optional<std::set<uint16_t>>& changed);
  void make_entrance(client::Client& uplink);
  void make_enforcer(client::Client& uplink);
  void make_site(client::Client& uplink);
  void take_images();
  lan::Offer offer_on_lan(const NodeIdentity& identity) const;
  void make_steward(client::Client& uplink);
  static neighbours::Credentials among_neighbours(const NodeIdentity& identity) {
    return {identity.serving.cert_pem, identity.serving.key_pem, identity.kubelet_ca_pem};
  }
  static http::ServerTls kubelet_tls(const NodeIdentity& identity) {
    return {identity.serving.cert_pem, identity.serving.key_pem, identity.kubelet_ca_pem};
  }

  const Options& options_;
  const Layout layout_;
  const NodeConfig config_;
  const Clock& clock_;
  const std::shared_ptr<agent::NodeMetrics> metrics_ = agent::make_node_metrics();
  std::unique_ptr<client::Client> measured_uplink_;
  std::atomic<size_t> families_{0};
  Executor executor_;
  Executor service_retries_;  // has threads only while the DNS server or the proxy fails to start
  std::unique_ptr<supply::Supply> supply_;
  std::unique_ptr<runtime::Runtime> runtime_;
  std::unique_ptr<agent::Agent> agent_;
  std::unique_ptr<neighbours::Neighbours> neighbours_;
  std::unique_ptr<estate::Steward> steward_;
  std::unique_ptr<agent::KubeletServer> kubelet_;
  std::unique_ptr<upgrade::Follower> upgrades_;
  std::unique_ptr<onsite::Site> site_;   // null beside a server, unless it is asked for
  std::unique_ptr<lan::Responder> lan_;  // may be null
  std::unique_ptr<LocalApi> local_api_;
  std::unique_ptr<agent::ImageFolder> image_folder_;
  Thread host_checks_;                    // once, at start
  std::atomic<pthread_t> idle_thread_{};  // that one, once it has put itself last
  std::unique_ptr<dns::Process> dns_;
  std::unique_ptr<ingress::Entrance> entrance_;
  std::unique_ptr<policy::Enforcer> enforcer_;
  std::atomic<bool> plugins_{false};  // of CNI make the pod network: policies are theirs then
  Mutex mutex_;                       // guards what bring_up_services makes
  std::unique_ptr<proxy::Proxy> proxy_;
  std::unique_ptr<DataPathMonitor> data_path_;  // null with CNI plugins
  uint16_t dns_port_ = 0;                       // 0 until the DNS server runs
  std::string service_fault_;                   // why the last start failed
  bool stopping_ = false;
  std::mutex ports_mutex_;  // guards the next one, and orders what the network is told of it
  std::set<uint16_t> ingress_ports_;
};

}  // namespace skerry::app
