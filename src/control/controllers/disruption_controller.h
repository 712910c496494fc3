// DisruptionController: keeps the status of PodDisruptionBudgets, which evictions ask (`disruption_plan.h` decides).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "control/controllers/ages.h"
#include "control/controllers/part.h"
#include "control/controllers/selectors.h"

namespace skerry::controllers {

class DisruptionController final : public Part {
 public:
  explicit DisruptionController(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  void on_pod(const api::ObjectPtr& before, const api::ObjectPtr& after);
  Result<Outcome> reconcile_pod(const Key& key);
  // How many pods the controllers of these should have, together.
  Result<int64_t> scale_of(const std::vector<api::ObjectPtr>& pods);
  struct Scale {
    std::string uid;
    int64_t replicas;
  };
  Result<Scale> scale_of(const api::Object& pod);
  Result<api::ObjectPtr> owner_with_scale(const std::string& ns, const api::OwnerReference& owner);
  Status write(Json budget, Json status);

  client::EventRecorder events_;
  Selectors selectors_;
  // One key is reconciled at a time.
  std::map<Key, Ages> granted_;  // by budget: since when a pod may be evicted
  Ages marked_;                  // by pod: since when it is said to go
};

}  // namespace skerry::controllers
