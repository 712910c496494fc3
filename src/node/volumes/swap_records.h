// SwapRecords: the volumes that a swap has given to a claim, as files in the node's storage directory
// (kube/api/volume_generation.h). It has no state besides those files.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "kube/api/volume_generation.h"
#include "lib/base/result.h"
#include "node/common/options.h"

namespace skerry::agent {

class SwapRecords {
 public:
  explicit SwapRecords(const AgentOptions& options);

  Result<std::vector<api::volume_generation::SavedVolume>> list() const;
  // Does nothing for a volume without a generation. Durable on return.
  Status save(const Json& volume) const;
  // Records the volumes of other nodes that have replaced one of this node, for as long as it has a volume of that
  // claim. Pods then wait even if those nodes are off after a restore of the datastore.
  // A proof can only be checked against a PersistentVolume, so that happens when a record is used.
  Status save_successors(const std::vector<api::volume_generation::SavedVolume>& elsewhere,
                         const std::function<bool(const std::string& claim_uid)>& has_volume_of) const;
  // Before a pod gets the volume. Gone if the datastore has forgotten a swap of it. Otherwise it saves the volume.
  Status admit(const Json& volume, const Json& claim) const;
  // Fails if the datastore is from the middle of a swap, and takes a claim's volume for a temporary one.
  // It also fails if a damaged record may say so.
  Status check_deletion(const Json& volume) const;
  // After the volume's data was deleted.
  Status forget(const Json& volume) const;

 private:
  Status check_owner(const Json& volume) const;
  std::string file_of(const std::string& volume) const;
  // Nothing if the record is absent or damaged.
  Result<std::optional<api::volume_generation::SavedVolume>> read(const std::string& volume) const;
  Status write(const api::volume_generation::SavedVolume& saved) const;

  const std::string directory_, node_name_;
};

}  // namespace skerry::agent
