// DeploymentController: rolls a Deployment's pods over by scaling one ReplicaSet per template.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "control/controllers/ages.h"
#include "control/controllers/deployment_plan.h"
#include "control/controllers/fetch_ahead.h"
#include "control/controllers/part.h"
#include "lib/base/guarded.h"

namespace skerry::controllers {

class DeploymentController final : public Part {
 public:
  explicit DeploymentController(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  struct Rollout;  // one Deployment during one reconcile
  void on_replica_set(const api::ObjectPtr& before, const api::ObjectPtr& after);
  void on_pod_gone(const api::ObjectPtr& pod);

  client::EventRecorder events_;
  FetchAhead ahead_;
  Guarded<Ages> progress_;  // by Deployment
};

}  // namespace skerry::controllers
