// The server's part of kube/api/volume_data.h: the state of a local-path volume, and the conditions that need no node.
#pragma once

#include <string>
#include <vector>

#include "control/controllers/part.h"
#include "kube/api/storage.h"

namespace skerry::controllers {

// Why a replicated volume of a claim in `ns` has no current copy. The reason is empty if it has one. Pure.
struct MissingCopy {
  std::string reason{}, message{};
};
MissingCopy missing_copy(const Json& node, const std::string& ns);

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
  Status record_state(const api::storage::Claim& claim, Json volume);
  void show_missing_copy(const api::storage::Claim& claim, const Json& volume, Json& conditions);

  client::EventRecorder events_;
};

}  // namespace skerry::controllers
