// Turns the configuration of a pod's first container into that of a virtual machine's launcher (node/vm/README.md).
#pragma once

#include "lib/json/json.h"
#include "node/runtime/runtime.h"
#include "node/sync/mirror.h"

namespace skerry::agent {

struct MachineInputs {
  const Json& pod;
  const Json& container;
  const runtime::SandboxInfo& sandbox;
  uid_t default_user = 0;
  std::string resolv_conf;  // The text of the pod's file.
  Lookup lookup;
};

// It also routes the pod's address to the guest. Invalid names the field that cannot apply, or what the node lacks.
Status adapt_to_machine(const MachineInputs& in, runtime::ContainerConfig& config);

}  // namespace skerry::agent
