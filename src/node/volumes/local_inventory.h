// LocalInventory: which of this node's local-path volumes have their data, whether or not a pod uses them
// (kube/api/volume_inventory.h). Taking it mounts and writes nothing.
#pragma once

#include <map>
#include <string>

#include "lib/json/json.h"
#include "node/sync/node_state.h"

namespace skerry::agent {

class LocalInventory {
 public:
  LocalInventory(const std::string& storage_directory, NodeState& state);

  // A merge patch for the annotations of this node's Node.
  Json changed_annotations(const Json& node) const;
  // A volume that has lost its data counts too.
  bool has_volume_of(const std::string& claim_uid) const;

 private:
  std::map<std::string, bool> has_data_;  // By the name of the volume's directory.
  std::string since_;
};

}  // namespace skerry::agent
