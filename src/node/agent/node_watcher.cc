#include "node/agent/node_watcher.h"

#include <cassert>
#include <optional>
#include <utility>

#include "kube/api/node.h"
#include "kube/api/pod.h"
#include "lib/base/log.h"

namespace skerry::agent {
namespace {

constexpr seconds kPodNetworkRetry{2}, kPodNetworkPoll{1};

}  // namespace

NodeWatcher::NodeWatcher(NodeCore& core, NetworkProvider& provider, PodManager& pods)
    : core_(core),
      provider_(provider),
      pods_(pods),
      other_nodes_(core.options(), core.mirror().source(api::kNodes), core.uplink(), core.uplink_work()) {
  // A reconcile reads all nodes, so the first list causes one reconcile at its end instead of one for each node.
  core.mirror().on_fresh([this](const api::Gvr& gvr) {
    if (gvr == api::kNodes) enqueue();
  });
  core.mirror().source(api::kNodes).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    const bool is_this_node = (after ? after : before)->meta().name == core_.options().node_name;
    if (is_this_node || core_.mirror().fresh(api::kNodes)) enqueue();
  });
}

void NodeWatcher::start() {
  {
    const MutexLock lock(mutex_);
    assert(!running_);
    running_ = true;
  }
  enqueue();
}

void NodeWatcher::stop() {
  const MutexLock lock(mutex_);
  running_ = false;
}

void NodeWatcher::enqueue() {
  {
    const MutexLock lock(mutex_);
    if (!running_ || queued_) return;
    queued_ = true;
  }
  core_.pod_work().post([this] { reconcile(); });
}

void NodeWatcher::set_peer_address(const std::string& node, const std::string& listed, const std::string& actual) {
  if (other_nodes_.note_move(node, listed, actual)) enqueue();
}

void NodeWatcher::reconcile() {
  {
    const MutexLock lock(mutex_);
    assert(queued_);
    queued_ = false;
  }
  if (const api::ObjectPtr self = core_.mirror().source(api::kNodes).get(core_.options().node_name)) {
    const Json node = self->json();
    if (const std::string cidrs = as_remote_node(node).pod_cidr; !cidrs.empty()) ensure_network(cidrs);
    record_schedulable(!json::boolean(node, {"spec", "unschedulable"}));
    core_.status().server_has_capacity(json::find(node, {"status", "capacity"}));
    core_.status().server_has(json::str(api::find_condition(node, "Ready"), "status"));
  } else if (core_.mirror().fresh(api::kNodes)) {
    core_.status().server_has(std::nullopt);
  }
  update_routes();
}

void NodeWatcher::record_schedulable(bool schedulable) {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(schedulable_, schedulable) == schedulable) return;
  }
  const std::string reason = schedulable ? "NodeSchedulable" : "NodeNotSchedulable";
  core_.events().record_for_node("Normal", reason, "Node " + core_.options().node_name + " status is now: " + reason);
}

void NodeWatcher::ensure_network(const std::string& pod_cidrs) {
  const MutexLock lock(network_mutex_);
  const std::string first = pod_cidrs.substr(0, pod_cidrs.find(','));
  if (const std::string before = std::exchange(first_pod_cidr_, first); network_ != nullptr) {
    if (before == first) return;
    LOG_WARN("agent", "the node's pod CIDR has changed from " << before << " to " << first << "; restarting Skerry");
    provider_.restart_for_new_pod_cidr();
    return;
  }
  const auto created = provider_.create_pod_network(pod_cidrs);
  if (!created) {
    LOG_ERROR("agent", "cannot create the pod network " << pod_cidrs << ": " << created.error().message);
    core_.pod_work().post_after(kPodNetworkRetry, [this] { enqueue(); });
    return;
  }
  network_ = *created;
  assert(network_ != nullptr);
  other_nodes_.tell(*network_);
  LOG_INFO("agent", "pod network " << pod_cidrs << " is up");
  // Sandboxes are prepared while DNS and the service proxy start. Only containers wait for those.
  pods_.set_network(network_);
  report_when_ready(*network_);
  provider_.start_services(*network_);
  pods_.set_services_up();
}

// A pod on the host network may still have to install the CNI plugins.
void NodeWatcher::report_when_ready(network::PodNetwork& network) {
  if (network.takes_pods()) {
    core_.status().set_network(/*ready=*/true);
    return;
  }
  core_.pod_work().post_after(kPodNetworkPoll, [this, &network] {
    report_when_ready(network);
    update_routes();
  });
}

void NodeWatcher::update_routes() {
  const MutexLock lock(network_mutex_);
  if (network_ == nullptr) return;
  other_nodes_.tell(*network_);
  std::string fault = network_->trouble();
  for (const std::string& more : provider_.rule_faults())
    if (!more.empty()) fault += (fault.empty() ? "" : "; ") + more;
  if (std::exchange(reported_fault_, fault) == fault) return;
  core_.status().set_network_trouble(fault);
  if (!fault.empty()) core_.events().record_for_node("Warning", "PodNetworkNotWhole", fault);
}

}  // namespace skerry::agent
