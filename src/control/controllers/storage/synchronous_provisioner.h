// The provisioner of the class `synchronous` (kube/api/replication.h).
#pragma once

#include "control/controllers/storage/synchronous_part.h"
#include "kube/api/storage.h"

namespace skerry::controllers {

// Creates the class at each start if it is missing, creates a volume for each claim that waits for one, and expands
// volumes with their claims. Keys are claims.
class SynchronousProvisioner final : public SynchronousPart {
 public:
  explicit SynchronousProvisioner(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Status create_class();
  Status provision(const api::storage::Claim& claim);
  Status expand(const api::storage::Claim& claim);
  std::string lacks_space(const Json& volume, int64_t bytes) const;
};

}  // namespace skerry::controllers
