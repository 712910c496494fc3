// VolumeSwap: gives a claim the fresh volume that a restore has filled for it (kube/api/volume_recovery.h).
//
// The claim is never deleted, so no StatefulSet or Application can create it again with an empty volume. Each step
// follows from the objects alone, and a new leader continues it:
//
//   1. While the claim's volume is unusable, it is marked as replaceable by the staging claim. One that works
//      must be marked by somebody who may change PersistentVolumes.
//   2. When that is filled, the old volume is released with the policy Retain, and the claim becomes Lost.
//   3. The claim names the fresh volume. Its pods are deleted, because they may be on the wrong node.
//   4. The fresh volume names the claim. Once they are bound, the staging claim is deleted.
//
// A volume that returns after a restore of the datastore (kube/api/volume_generation.h) takes steps 2 to 4.
#pragma once

#include "control/controllers/part.h"
#include "kube/api/storage.h"

namespace skerry::controllers {

// Keys are staging claims, and superseded or returning volumes, which have no namespace.
class VolumeSwap final : public Part {
 public:
  explicit VolumeSwap(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  using Claim = api::storage::Claim;
  Status advance(const Key& key);
  Status release_old_volume(const Claim& claim, const Claim& staging);
  Status bind_fresh_volume(const Claim& claim, const Claim& staging);
  Status handle_request(const api::storage::Volume& old);
  Status prepare_return(const Claim& claim, const Json& old);
  Status return_volume(const std::string& name);
  Status rebind(const Claim& claim, Json value, Json volume);
  int64_t next_generation(const Json& volume);
  Status delete_pods(const Claim& claim);

  client::EventRecorder events_;
};

}  // namespace skerry::controllers
