// NodeWatcher: reacts to the Node objects in the mirror. It creates the pod network once this node has a pod CIDR,
// keeps the routes to the other nodes current, and passes the server's view of this node to the status updates.
//
// Thread-safe. The work runs on the pod executor.
#pragma once

#include <string>

#include "lib/base/thread.h"
#include "lib/base/thread_annotations.h"
#include "net/podnet/pod_network.h"
#include "node/agent/network_provider.h"
#include "node/agent/node_core.h"
#include "node/agent/other_nodes.h"
#include "node/pods/pod_manager.h"

namespace skerry::agent {

class NodeWatcher {
 public:
  // Construct it before the mirror starts.
  NodeWatcher(NodeCore& core, NetworkProvider& provider, PodManager& pods);

  // Call it after the mirror has loaded its pods, so that they keep their addresses in the new pod network.
  void start() EXCLUDES_LOCK(mutex_);
  // Schedules no further work. Work that is already posted ends with the executor.
  void stop() EXCLUDES_LOCK(mutex_);

  // Schedules a reconcile and returns at once.
  void enqueue() EXCLUDES_LOCK(mutex_);
  // See Agent::node_has_moved().
  void set_peer_address(const std::string& node, const std::string& listed, const std::string& actual);
  // Updates the routes to the other nodes and reports faults of the pod network. It may block.
  void update_routes() EXCLUDES_LOCK(network_mutex_);

 private:
  void reconcile() EXCLUDES_LOCK(mutex_, network_mutex_);
  void record_schedulable(bool schedulable) EXCLUDES_LOCK(mutex_);
  void ensure_network(const std::string& pod_cidrs) EXCLUDES_LOCK(network_mutex_);
  void report_when_ready(network::PodNetwork& network);

  NodeCore& core_;
  NetworkProvider& provider_;
  PodManager& pods_;
  OtherNodes other_nodes_;  // Its tell() requires network_mutex_.

  Mutex network_mutex_;  // It is held across slow calls, so watch handlers must not take it.
  network::PodNetwork* network_ GUARDED_BY(network_mutex_) = nullptr;
  std::string first_pod_cidr_ GUARDED_BY(network_mutex_);  // Of network_. A second family needs no restart.
  std::string reported_fault_ GUARDED_BY(network_mutex_);

  Mutex mutex_;
  bool running_ GUARDED_BY(mutex_) = false;
  bool queued_ GUARDED_BY(mutex_) = false;
  bool schedulable_ GUARDED_BY(mutex_) = true;
};

}  // namespace skerry::agent
