// The server's part of the class local-path (kube/api/local_path.h). To the binder it is a provisioner like any other.
#pragma once

#include "control/controllers/part.h"
#include "kube/api/storage.h"

namespace skerry::controllers {

// Makes the class at each start where it is missing, a volume for each claim that waits for one, and lets volumes grow
// with their claims. Keys are claims.
class LocalPathProvisioner final : public Part {
 public:
  explicit LocalPathProvisioner(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Status make_class();
  Status provision(const api::storage::Claim& claim);
  Status follow(const api::storage::Claim& claim);
  void tell(const api::storage::Claim& claim, const char* type, const char* reason, const std::string& message);

  client::EventRecorder events_;
};

// Asks nodes to delete what was released, and removes a volume when its node has done so. Keys are nodes.
class LocalPathReclaimer final : public Part {
 public:
  explicit LocalPathReclaimer(Context& context);
  Result<Outcome> reconcile(const Key& node) override;

 private:
  Status remove(Json volume);

  client::EventRecorder events_;
};

}  // namespace skerry::controllers
