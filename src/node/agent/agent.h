// Agent: the components that run a node's pods, with their volumes, devices, tokens and status reports.
//
// The constructor creates them in dependency order, and add_to() places them in the node's component list. Stopping
// leaves containers running, and the next start adopts them. The pods in the mirror start without the server.
//
// The agent holds no lock of its own. Its functions are thread-safe unless their comment says when to call them.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kube/client/object_source.h"
#include "node/agent/evictor.h"
#include "node/agent/network_provider.h"
#include "node/agent/node.h"
#include "node/agent/node_core.h"
#include "node/common/component_list.h"
#include "node/common/options.h"
#include "node/kubelet/kubelet_api.h"
#include "node/kubelet/metrics_access.h"
#include "node/plugins/plugins.h"
#include "node/pods/own/guest.h"
#include "node/pods/own/offline_runs.h"
#include "node/pods/own/static_pods.h"
#include "node/pods/pod_manager.h"
#include "node/sync/mirror.h"
#include "node/sync/outbox.h"

namespace skerry::agent {

class Meter;
class NodeWatcher;
class PodCertificates;
class Storage;
namespace csi {
class Mounter;
}

class Agent final : public KubeletApi {
 public:
  // All arguments must outlive the agent.
  Agent(NodeCore& core, NetworkProvider& network, SignatureGate* signatures = nullptr);
  ~Agent() override;

  // Lets `guest` add pods and override those of the API. Call it at most once, before add_to().
  void set_guest(Guest& guest);
  // Appends the agent's components, once. Components that follow them find the mirror loaded from disk when they start.
  void add_to(ComponentList& components);
  // Stops the pods for a shutdown of the host, within AgentOptions::shutdown_grace. Call it while the node is running.
  void shut_down();

  MirrorStore& store() { return core_.store(); }
  NodeState& state() { return core_.state(); }
  Mirror& mirror() { return core_.mirror(); }
  client::ObjectSource& source(const api::Gvr& gvr) { return core_.mirror().source(gvr); }
  // Returns the node's copies of a resource. Pods have their current status, which the server may not have yet.
  std::vector<api::ObjectPtr> copies(const api::Gvr& gvr) const;
  PodManager& pod_manager() { return *pods_; }
  Plugins& plugins() { return *plugins_; }
  const Devices& devices() const { return *devices_; }
  StaticPods& static_pods() { return *static_pods_; }
  OwnParts own_parts(client::Client& uplink);
  void node_event(const NodeEvent& event);
  std::string network_fault() const { return core_.status().network_fault(); }

  // The node's address, or one of each IP family, joined by a comma.
  std::string node_ip() const;
  // Updates the Node and the pods on the host network after the host's address has changed.
  void set_node_ip(const std::string& ip);
  // A peer has reported its `actual` address, which is used for as long as its Node shows the address `listed`.
  void node_has_moved(const std::string& node, const std::string& listed, const std::string& actual);

  std::set<std::string> images_in_use() const { return pods_->images_in_use(); }
  // Freezes the pods that use these volumes until the result is destroyed.
  Result<std::shared_ptr<void>> freeze(const std::string& ns, const std::set<std::string>& volume_ids);
  // See VolumeCopies.
  Result<Json> take_snapshots(const std::string& ns, const Json& volumes, milliseconds freeze_limit,
                              const std::function<Status()>& goes_on);
  std::string snapshot_directory() const;

  // KubeletApi, implemented in kubelet_view.cc.
  Result<ContainerRef> find_container(const std::string& ns, const std::string& pod, const std::string& container,
                                      const std::string& uid) override;
  Result<std::string> find_sandbox(const std::string& ns, const std::string& pod, const std::string& uid) override;
  OpenCopy find_holder(const std::string& ns, const std::string& pod) override;
  Json pods() override;
  Result<Measured> measure(const std::string& path, const http::Query& query) override;
  Status may_access(const std::string& token, const std::string& verb, const std::string& subresource) override;

 private:
  void create_devices();
  void create_volumes();
  void create_pods(SignatureGate* signatures);
  void create_local_pods();
  void subscribe();
  void credentials_changed(const std::string& pod_uid);
  void start_eviction();
  void schedule_housekeeping();
  Status check_housekeeping() const;
  void run_housekeeping(std::map<std::string, std::string> log_directories);
  std::map<std::string, std::string> list_log_directories();
  void rotate_container_logs(std::map<std::string, std::string> directories);
  std::unique_ptr<Meter> make_meter();
  Result<Json> known_pod(const std::string& ns, const std::string& pod, const std::string& uid) const;

  NodeCore& core_;
  const AgentOptions options_;
  runtime::Runtime& runtime_;
  const Clock& clock_;

  // None of these members changes after add_to().
  std::unique_ptr<Outbox> outbox_;
  std::unique_ptr<Tokens> tokens_;
  std::unique_ptr<PodCertificates> certificates_;
  std::unique_ptr<Plugins> plugins_;
  std::unique_ptr<Devices> devices_;
  std::unique_ptr<Storage> storage_;
  std::unique_ptr<csi::Mounter> csi_;
  std::unique_ptr<Volumes> volumes_;
  std::unique_ptr<PodManager> pods_;
  std::unique_ptr<OfflineRuns> offline_runs_;
  std::unique_ptr<StaticPods> static_pods_;
  std::unique_ptr<Evictor> evictor_;
  std::unique_ptr<NodeWatcher> node_watcher_;
  std::unique_ptr<Meter> meter_;
  std::unique_ptr<MetricsAccess> metrics_access_;
  Guest* guest_ = nullptr;
  bool is_listed_ = false;

  std::atomic<int> housekeepings_due_{0};  // Since the running one began.
};

}  // namespace skerry::agent
