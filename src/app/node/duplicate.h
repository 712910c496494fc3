// What a machine does when another live one is its node (node/agent/machine_claim.h) or its Raft member
// (lib/base/machine_choice.h).
//
// It stays out of service until a person decides, because the volumes of the two machines differ, and the order in
// which they boot must not choose between them.
#pragma once

#include <string>

#include "kube/layout/layout.h"

namespace skerry::app {

std::string duplicate_marker(const Layout& layout);
// Marks this machine as a duplicate of the node, and makes the process stop.
void stop_as_duplicate(const Layout& layout, const std::string& node);
bool is_duplicate(const Layout& layout, const std::string& node);
// Stops a duplicate's pods and leaves the pod network. Volumes are kept. Returns the error with which the process
// exits.
Status retire_if_duplicate(const Layout& layout, const std::string& node);

}  // namespace skerry::app
