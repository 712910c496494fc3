// Removes what pods leave on the node. A step that fails does not keep the others from running.
#pragma once

#include <string>

#include "node/pods/network_gate.h"
#include "node/pods/pod_dependencies.h"
#include "node/pods/pod_sync.h"

namespace skerry::agent {

// Removes exited containers and their logs, except for the last two of each name, and old sandboxes that are then
// empty.
void prune_containers(const PodSync& sync);

// Removes the containers, logs and emptyDir contents of a stopped pod that will run again. It keeps tokens, claims and
// devices, which the node could not get back without the server.
void clear_ephemeral_storage(const PodSync& sync);

void tear_down_volumes(Volumes& volumes, const std::string& uid);

// Kills what still runs of a pod, and removes its containers, sandboxes, addresses, volumes, devices and logs.
void purge_pod(const PodDependencies& deps, const NetworkGate& network, const std::string& uid,
               const std::string& log_directory);

}  // namespace skerry::agent
