// VolumeBinder: brings claims and PersistentVolumes together, and keeps their phases (binding_plan.h).
//
// A key is a claim's, "namespace/name", or a volume's; one is worked on at a time. Both sides of a binding are read
// from the server: a cache that is behind makes no claim Lost and no volume Released.
#pragma once

#include "control/controllers/part.h"
#include "control/controllers/storage/binding_plan.h"

namespace skerry::controllers {

class VolumeBinder final : public Part {
 public:
  explicit VolumeBinder(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  void on_volume(const api::Object& volume);
  void enqueue_claims_of(const std::string& volume);
  Result<api::ObjectPtr> read(const api::Gvr& gvr, const Key& key);  // null: there is none
  Result<AroundClaim> look_around(const api::storage::Claim& claim);
  Result<Outcome> keep_claim(const api::storage::Claim& claim);
  Status keep_volume(const api::storage::Volume& volume);
  Status bind(const api::storage::Claim& claim, const api::storage::Volume& volume);
  Status set_phase(Json volume, const std::string& phase, const std::string& message);
  void tell(const api::Gvr& gvr, std::string_view kind, const api::Object& about, const BindingEvent& event);

  client::Cache &claims_, &volumes_, &classes_, &pods_;
  client::EventRecorder events_;
  int64_t last_given_ = 0;  // the revision at which a volume was last given to a claim
};

}  // namespace skerry::controllers
