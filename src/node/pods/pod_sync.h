// PodSync holds the inputs and intermediate results of one sync of one pod. The worker creates it on its stack and
// passes it to each of its parts. Whatever must outlast the sync belongs to one of those parts.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/common/pod_facts.h"
#include "node/pods/admit.h"
#include "node/pods/pod_dependencies.h"
#include "node/pods/pod_plan.h"
#include "node/pods/pod_record.h"
#include "node/pods/pod_status.h"
#include "node/pods/resources/eviction_plan.h"

namespace skerry::agent {

struct PodSync {
  PodSync(const PodDependencies& dependencies, const NodeRoom& node_capacity, const PodRecord::Snapshot& record);

  const std::string& uid() const { return model.uid; }
  // Nothing of the pod is to remain on the node.
  bool leaving() const { return deleting || removed; }
  bool was_terminal() const { return is_terminal_status(old_status); }
  // The node has admitted the pod and reported on its containers, perhaps in an earlier run of the agent.
  bool was_reported() const { return old_status.contains("containerStatuses"); }
  std::string log_directory() const;
  // The symbolic link by which log collectors find a container's log.
  std::string log_link(const std::string& container, const std::string& id) const;

  void record_event(std::string_view type, std::string_view reason, const std::string& message,
                    const std::string& container = "") const;
  // Asks for another sync after `delay` at the latest.
  void requeue_after(milliseconds delay);
  void set_pod_ips(std::vector<std::string> ips);

  const PodDependencies& deps;
  const NodeRoom& capacity;

  // The desired state.
  const api::ObjectPtr object;
  Json pod;               // After Resize::allocate(), it has the allocated resources instead of the requested ones.
  const Json old_status;  // The last one reported, whether or not the server has received it.
  PodModel model;
  const bool deleting;  // The pod has a deletion timestamp.
  const bool removed;   // See PodRecord::Snapshot.
  bool local = false;   // The pod does not come from the API (own/README.md).
  bool ending = false;  // The pod is leaving, has failed or has completed, so it never runs again.
  std::shared_ptr<const StopRequest> stop_request;

  // The observed state.
  PodFacts facts;
  Observed seen;

  // The results of the current round. Each round starts without those of the previous one.
  std::map<std::string, Waiting> waiting;  // Why a container does not run, by its name.
  std::optional<Waiting> pull_failure;
  std::optional<milliseconds> requeue;
  bool defer_status = false;  // The status is about to change again, so this one is not worth a write.
};

// Records an event about the pod, or about one of its containers.
void record_pod_event(client::EventRecorder& events, const Json& pod, std::string_view type, std::string_view reason,
                      const std::string& message, const std::string& container = "");

std::string pod_log_directory(const AgentOptions& options, const Json& pod);

// Whether a container has been created in the present sandbox, which must exist.
bool has_containers_in_sandbox(const PodSync& sync);

}  // namespace skerry::agent
