// Agent: the node. Mirror, outbox, pods, node status and housekeeping, put together in order.
//
// It owns its executors: one that may block on the uplink, one for pod passes, which never does; and pools for hooks,
// probes and pulls whose threads end when idle. Containers are not touched by start() or stop(): what runs is found
// again.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "kube/client/events.h"
#include "kube/client/object_source.h"
#include "lib/base/thread.h"
#include "net/podnet/pod_network.h"
#include "node/agent/evictor.h"
#include "node/agent/node.h"
#include "node/common/options.h"
#include "node/kubelet/kubelet_api.h"
#include "node/kubelet/metrics_access.h"
#include "node/plugins/plugins.h"
#include "node/pods/own/guest.h"
#include "node/pods/own/offline_runs.h"
#include "node/pods/own/static_pods.h"
#include "node/pods/pod_manager.h"
#include "node/sync/mirror.h"
#include "node/sync/mirror_store.h"
#include "node/sync/node_state.h"
#include "node/sync/outbox.h"

namespace skerry::agent {

class Storage;
class Meter;
class OtherNodes;
namespace csi {
class Mounter;
}

// Makes the pod network, as soon as the node knows its spec.podCIDRs (with a comma; from the server or from the
// mirror).
using NetworkFactory = std::function<Result<std::unique_ptr<network::PodNetwork>>(const std::string& pod_cidr)>;

class Agent final : public KubeletApi {
 public:
  // Opens the mirror below options.data_dir. References outlive the agent; `make_network` is called once.
  static Result<std::unique_ptr<Agent>> create(AgentOptions options, runtime::Runtime& runtime, client::Client& uplink,
                                               const Clock& clock, NetworkFactory make_network);
  ~Agent() override;  // stop()

  // Pods of the mirror start (or are adopted) at once; the uplink is used as soon as it is there.
  void start();
  // Leaves containers running.
  void stop();
  // The machine goes down: pods are stopped in order, within AgentOptions::shutdown_grace. Before stop().
  void shut_down();

  // Has the server taken this node since start()?
  bool registered() const { return node_->registered(); }

  // What proxy, DNS and policies read. kPods, kNodes, kServices, kEndpointSlices.
  client::ObjectSource& source(const api::Gvr& gvr);
  // What the node has of a resource, with or without its server: also the ConfigMaps that its pods use. Pods have the
  // status they have now, which the server may not know yet.
  std::vector<api::ObjectPtr> copies(const api::Gvr& gvr) const;
  // Null until spec.podCIDR is known. `handler` is called when it is made (or now); what containers find when they
  // start (names, Services) is there when it returns.
  network::PodNetwork* network() const;
  void on_network(std::function<void(network::PodNetwork&)> handler);

  const UplinkAllowance& uplink_allowance() const { return options_.uplink_allowance; }
  MirrorStore& store() { return *store_; }
  NodeState& state() { return *state_; }
  Mirror& mirror() { return *mirror_; }
  StaticPods& static_pods() { return *static_pods_; }
  OwnParts own_parts(client::Client& uplink);
  void set_guest(Guest& guest);  // before start(); it is there until stop() has returned

  // The machine has another address: the Node and the pods with hostNetwork say so. Any thread.
  void set_node_ip(const std::string& ip);

  std::string node_ip() const;

  // For estates (src/ops/replace). Any thread.
  // Another node has said itself where it is: that counts for as long as its Node has the address `listed`.
  void node_has_moved(const std::string& node, const std::string& listed, const std::string& now);
  std::set<std::string> images_in_use() const { return pods_->images_in_use(); }
  Result<std::shared_ptr<void>> freeze(const std::string& ns, const std::set<std::string>& volume_ids);

  // An event about this node. Any thread.
  void node_event(const NodeEvent& event, milliseconds ago = {});

  // What this machine lacks, for the Node's condition HostDegraded. Any thread.
  void set_host_findings(std::vector<std::string> lacks) { node_->set_host_findings(std::move(lacks)); }

  // See Node::set_data_path_fault(). Any thread.
  void set_data_path_fault(std::optional<std::string> fault) { node_->set_data_path_fault(std::move(fault)); }

  // KubeletApi.
  Result<ContainerRef> find_container(const std::string& ns, const std::string& pod, const std::string& container,
                                      const std::string& uid) override;
  Result<std::string> find_sandbox(const std::string& ns, const std::string& pod, const std::string& uid) override;
  OpenCopy find_holder(const std::string& ns, const std::string& pod) override;
  Json pods() override;
  Result<Measured> measure(const std::string& path, const http::Query& query) override;
  Status may_access(const std::string& token, const std::string& verb, const std::string& subresource) override;

 private:
  Agent(AgentOptions options, runtime::Runtime& runtime, const Clock& clock, NetworkFactory make_network);
  void make_own_pods(client::Client& uplink);
  void node_changed();
  void make_network(const std::string& pod_cidr);
  void tell_schedulable(bool now);
  void wait_for_network(network::PodNetwork& network);
  void update_remote_nodes();
  void keep_house();
  std::unique_ptr<Meter> make_meter();
  Result<Json> known_pod(const std::string& ns, const std::string& pod, const std::string& uid) const;

  const AgentOptions options_;
  runtime::Runtime& runtime_;
  const Clock& clock_;
  const NetworkFactory make_network_;
  Executor uplink_work_, pod_work_, tasks_, pulls_;
  std::unique_ptr<MirrorStore> store_;
  std::unique_ptr<NodeState> state_;
  std::unique_ptr<Mirror> mirror_;
  std::unique_ptr<client::Client> held_back_;  // null unless statuses wait for cheap hours
  std::unique_ptr<client::EventRecorder> events_;
  std::unique_ptr<Plugins> plugins_;
  std::unique_ptr<Devices> devices_;
  std::unique_ptr<Tokens> tokens_;
  std::unique_ptr<Storage> storage_;
  std::unique_ptr<csi::Mounter> csi_;
  std::unique_ptr<Volumes> volumes_;
  std::unique_ptr<Outbox> outbox_;
  std::unique_ptr<PodManager> pods_;
  std::unique_ptr<StaticPods> static_pods_;
  std::unique_ptr<OfflineRuns> offline_runs_;
  Guest* guest_ = nullptr;
  std::unique_ptr<Node> node_;
  std::unique_ptr<Evictor> evictor_;
  std::unique_ptr<MetricsAccess> metrics_access_;
  std::unique_ptr<Meter> meter_;

  Mutex network_turn_;   // one creation or update at a time; taken before mutex_
  mutable Mutex mutex_;  // guards all below
  std::unique_ptr<network::PodNetwork> network_;
  std::vector<std::function<void(network::PodNetwork&)>> network_handlers_;
  bool started_ = false, stopped_ = false, nodes_posted_ = false;
  bool schedulable_ = true;  // as last told

  // Guarded by network_turn_.
  std::unique_ptr<OtherNodes> other_nodes_;
  std::string network_trouble_;  // as last told
};

}  // namespace skerry::agent
