// Attaches a pod to the NetworkAttachmentDefinitions that its annotation names, beside the built-in pod network.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "net/podnet/pod_network.h"
#include "node/pods/pod_sync.h"

namespace skerry::agent {

// A sandbox keeps the networks that the pod asked for when the sandbox was created.
void note_requested_networks(const Json& pod, runtime::SandboxConfig& config);

// See network::PodFacts::manages_network.
bool manages_own_network(const PodSync& sync);

struct AttachedNetworks {
  std::string status;  // It lists those that are attached. Empty if the pod has no secondary networks.
  Status outcome;      // The first failure, which is ServiceUnavailable while a definition has not arrived.
};
// Idempotent.
AttachedNetworks attach_secondary_networks(const PodSync& sync, const std::vector<std::string>& pod_ips);

// Whether the pod has to be attached again. It also schedules the next check.
bool has_lost_interface(PodSync& sync);

Status detach_secondary_networks(const AgentOptions& options,
                                 const std::function<bool(const std::string& pod_uid)>& is_gone);

// Publishes the network status as an annotation. Only the pod's sync calls it, and it does not wait for the server.
class NetworkStatus {
 public:
  void set(std::string status) {
    status_ = std::move(status);
    next_attempt_ = {};
  }
  void publish(PodSync& sync);

 private:
  std::string status_;
  MonoTime next_attempt_;
};

}  // namespace skerry::agent
