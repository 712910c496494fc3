// RolloutController: observes a Rollout, asks plan.h, and carries that out.
#pragma once

#include <map>

#include "delivery/rollouts/objects.h"
#include "delivery/rollouts/plan.h"
#include "delivery/rollouts/settling.h"
#include "kube/client/add_on.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"

namespace skerry::rollouts {

class RolloutController final : client::Reconciler {
 public:
  RolloutController(client::AddOnContext& context, client::EventRecorder& events);
  void start();
  void stop();

 private:
  Result<client::Outcome> reconcile(const client::Key& key) override;
  // Invalid for what the Rollout's owner has to mend.
  Result<Plan> advance(const api::Object& object, const Json& rollout);
  void watch_routes(const Json& spec);
  bool has_splits(const client::Key& key) const;
  Result<client::Outcome> clean_up(const client::Key& key);
  Status abort_routes(const api::Object& object, const Json& rollout);
  Result<bool> scale_up_stable(const api::Object& object, const Json& rollout);
  // Releases the Rollout's Services, except those in `kept`. While a route may still lead to them (`holds_routes`),
  // they stay the Rollout's, and select the version `hash`, or all versions if that is empty.
  Status release_services(const client::Key& key, const std::vector<std::string>& kept, bool holds_routes,
                          const std::string& hash);
  Result<Json> run_for(const Json& rollout, const Json& analysis, bool must_end, const std::string& hash);
  Status check_analyses(const Json& rollout, const std::string& hash);
  Status end_runs(const std::vector<api::ObjectPtr>& runs, const Observed& observed, const Plan& plan);
  Status relieve(const api::Object& deployment, const Observed& observed, const Plan& plan);
  void tell(const api::Object& rollout, const std::vector<Event>& events);

  client::AddOnContext& context_;
  const MonoTime started_ = context_.clock.mono();
  client::Client& client_;
  client::EventRecorder& events_;
  Stamps stamps_;
  Settling settling_;
  client::Controller queue_;
  // By resource. Each is started by the first Rollout that uses its kind, or by a split that is there at the start.
  std::map<std::string, client::Cache> route_caches_;
  client::Cache gateways_;  // It is started by the first Rollout that uses a route.
};

}  // namespace skerry::rollouts
