// The server's part of kube/api/volume_data.h: the state of a local-path volume, and the conditions that need no node.
#pragma once

#include <string>
#include <vector>

#include "control/controllers/part.h"
#include "kube/api/storage.h"

namespace skerry::controllers {

// Whether the claim may have the condition DataUnavailable, without parsing it. `claim` may be null.
bool may_lack_data(const api::ObjectPtr& claim);
// Repeats in a workload's status the first condition DataUnavailable among the claims of its pods.
void show_unavailable_data(Json& status, const std::vector<api::ObjectPtr>& pods, client::Cache& claims,
                           const std::string& now);

// Keys are claims.
class VolumeDataController final : public Part {
 public:
  explicit VolumeDataController(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  void on_node(const api::ObjectPtr& before, const api::ObjectPtr& after);
  void enqueue_bound_claims();
  Status record_state(const api::storage::Claim& claim, Json volume);
  void on_backup_peer(const api::ObjectPtr& before, const api::ObjectPtr& after);
  void show_missing_copy(const api::storage::Claim& claim, const Json& volume, Json& conditions);

  client::EventRecorder events_;
};

}  // namespace skerry::controllers
