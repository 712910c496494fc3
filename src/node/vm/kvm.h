// Whether this node can run virtual machines, and how.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::vm {

// Fails with the cause if KVM cannot run a guest here.
Status check_kvm();

// Returns the path of the node's QEMU for guests of the node's own architecture. The error says what to install.
Result<std::string> find_qemu();

}  // namespace skerry::vm
