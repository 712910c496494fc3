// What a machine does when another live one is its node (node/agent/machine_claim.h).
//
// It stays out of service until a person decides, because the volumes of the two machines differ, and the order in
// which they boot must not choose between them.
#pragma once

#include <string>

#include "kube/layout/layout.h"

namespace skerry::app {

// Marks this machine as a duplicate of the node, and makes the process stop. Close the node's uplink first, because
// what happens to its pods from now on must not be reported as the node's.
void stop_as_duplicate(const Layout& layout, const std::string& node);
bool is_duplicate(const Layout& layout, const std::string& node);
// Stops a duplicate's pods and leaves the pod network. Volumes are kept. Returns the error with which the process
// exits.
Status retire_if_duplicate(const Layout& layout, const std::string& node);

}  // namespace skerry::app
