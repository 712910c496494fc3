// The adapter for nodes that publish a cause only in a message. Their releases are fixed, and so are their messages.
#pragma once

#include <string>

#include "kube/health/failed_pull.h"

namespace skerry::health::older_nodes {

// `message` is that of a container that waits with the reason ErrImagePull or ImagePullBackOff.
FailedPull failed_pull(const std::string& image, const std::string& message);

// `message` is that of the condition HostDegraded.
std::string pod_network_fault(const std::string& message);

// `state` is the annotation api::estate::kState.
inline bool is_backup_behind(const std::string& state) { return state.starts_with("behind"); }

}  // namespace skerry::health::older_nodes
