// The OCI configurations of the containers that use the node's files: every ContainerForm but kContainer.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "node/runtime/oci_spec.h"

namespace skerry::runtime {

struct NodeFiles {
  std::string executable;                  // Skerry's own.
  std::vector<std::string> private_paths;  // See HostRoot.
  pid_t shim_pid = 0;                      // The pod's shim is in the node's mount namespace.
};

// Prepares the root file system, and returns what make_spec() does with the changes that the container's form needs.
Result<Spec> make_host_spec(const SpecInput& input, const NodeFiles& node);

}  // namespace skerry::runtime
