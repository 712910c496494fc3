// Where a node keeps the data of the built-in classes. It is all below the directory for local-path volumes, so it is
// on the disk that the user has chosen, and survives `skerry uninstall`.
#pragma once

#include <string>

#include "kube/api/local_path.h"
#include "kube/api/volume_snapshot.h"
#include "node/common/options.h"

namespace skerry::agent {

inline std::string storage_directory_of(const AgentOptions& options) {
  const auto root = options.node_annotations.find(api::local_path::kRoot);
  return root == options.node_annotations.end() ? options.data_dir : root->second;
}

inline std::string snapshot_directory_of(const AgentOptions& options) {
  return storage_directory_of(options) + api::volume_snapshot::kDirectory;
}

// It has a directory for each copy of a synchronous volume, named after the volume.
inline std::string synchronous_directory_of(const AgentOptions& options) {
  return storage_directory_of(options) + "/synchronous";
}

}  // namespace skerry::agent
